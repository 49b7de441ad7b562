/**
 * The connections of a server: those of its clients, and its own to the replicas. It knows nothing
 * of rights.
 */
package io.keelmq.edge.connections;
