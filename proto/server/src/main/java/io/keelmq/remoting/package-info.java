/**
 * The parts of RocketMQ's Remoting protocol that brokers and name servers share: frames, codes, and
 * what a handler knows of a request. No class here touches a socket.
 */
package io.keelmq.remoting;
