/**
 * TLS for a client, and the reader of certificates and keys. It has no threads, and imports only
 * {@code common}.
 */
package io.keelmq.tls;
