/** The requests of RocketMQ's clients, for tools that run without RocketMQ's libraries. */
package io.keelmq.local.wire;
