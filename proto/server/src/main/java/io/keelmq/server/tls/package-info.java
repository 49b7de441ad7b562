/**
 * TLS on the ports of brokers and name servers: their certificates, and the identities in them. It
 * has no threads.
 */
package io.keelmq.server.tls;
