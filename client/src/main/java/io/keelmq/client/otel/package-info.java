/**
 * Tracing with OpenTelemetry. This package is public API. It is the only one that imports
 * OpenTelemetry, so only applications that use it need {@code opentelemetry-api}.
 */
package io.keelmq.client.otel;
