/** Copies topics, messages and consumer groups from another broker. For one thread. */
package io.keelmq.client.migrate;
