package io.keelmq.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Surrounds each send and each call of a listener, to carry a trace from producers to consumers.
 * {@link io.keelmq.client.otel.OpenTelemetryTracing} implements it for OpenTelemetry. An
 * implementation must be thread-safe.
 */
public interface Tracing {
  /**
   * Called on the thread that sends.
   *
   * @param producer sends the message, or a copy with a trace context; call it once
   * @return the future that {@code producer} has returned
   */
  default CompletableFuture<Receipt> send(
      OutgoingMessage message, Function<OutgoingMessage, CompletableFuture<Receipt>> producer) {
    return producer.apply(message);
  }

  /**
   * Called on a thread of the consumer. It must call the listener once.
   *
   * @return the listener's verdict
   * @throws Exception that of the listener
   */
  default Verdict consume(ConsumedMessage message, MessageListener listener) throws Exception {
    return listener.consume(message);
  }
}
