/**
 * The process of a broker or name server: its settings, metrics, ops port and shutdown. Only {@code
 * OpsServer} and {@code Shutdown} have threads. It imports {@code common}.
 */
package io.keelmq.server;
