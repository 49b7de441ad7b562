/**
 * Certificates, the identities in them, and TLS on the ports of brokers and name servers. It has no
 * threads, and imports only {@code common}.
 */
package io.keelmq.tls;
