/**
 * What clients and servers share: addresses, sizes and times as people write them, credentials,
 * JSON, and errors on the wire. It has no threads, and imports gRPC and the protocol.
 */
package io.keelmq.common;
