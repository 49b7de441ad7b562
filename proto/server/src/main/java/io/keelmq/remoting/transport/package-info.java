/**
 * The sockets of RocketMQ's Remoting protocol, on a port that gRPC has opened: reading frames
 * within the memory budget, writing them to slow readers, and closing. A connection is owned by its
 * event loop.
 */
package io.keelmq.remoting.transport;
