/**
 * Lets a request wait before it is read, until the server has memory for it. It knows nothing of
 * callers.
 */
package io.keelmq.edge.memory;
