/**
 * The Java client: producers, consumers, readers and administration over {@code keelmq.v1}.
 *
 * <p>This package and {@code otel} are the public API. The packages {@code route}, {@code publish},
 * {@code consume}, {@code read} and {@code admin} are internal: their classes can change in any
 * release. They import the values and errors of this package, and only its entry points import
 * them.
 *
 * <p>Applications call from any thread. Each {@link io.keelmq.client.KeelClient} has one thread of
 * its own, the loop, which owns routes and sessions. Imports the protocol, gRPC and slf4j, no
 * server code.
 */
package io.keelmq.client;
