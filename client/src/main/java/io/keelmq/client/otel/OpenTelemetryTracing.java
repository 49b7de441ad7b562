package io.keelmq.client.otel;

import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.MessageListener;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Receipt;
import io.keelmq.client.Tracing;
import io.keelmq.client.Verdict;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Records a span for each send and each call of a listener. The listener's span is a child of the
 * send's. Thread-safe.
 *
 * <p>The fields of the application's propagators, such as {@code traceparent} and {@code baggage},
 * become properties of the message. {@code traceparent} is also its trace context.
 */
public final class OpenTelemetryTracing implements Tracing {
  private static final String TRACE_PARENT = "traceparent";
  private static final String MESSAGE_ID = "messaging.message.id";
  private static final String QUEUE = "messaging.destination.partition.id";

  private static final TextMapGetter<Map<String, String>> FIELDS =
      new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(Map<String, String> fields) {
          return fields.keySet();
        }

        @Override
        public String get(Map<String, String> fields, String name) {
          return fields == null ? null : fields.get(name);
        }
      };

  private final Tracer tracer;
  private final TextMapPropagator propagator;

  public OpenTelemetryTracing(OpenTelemetry openTelemetry) {
    tracer = openTelemetry.getTracer("io.keelmq.client");
    propagator = openTelemetry.getPropagators().getTextMapPropagator();
  }

  /** The span ends with the receipt or the failure. */
  @Override
  public CompletableFuture<Receipt> send(
      OutgoingMessage message, Function<OutgoingMessage, CompletableFuture<Receipt>> producer) {
    Span span = span("send", SpanKind.PRODUCER, message.topic()).startSpan();
    CompletableFuture<Receipt> result;
    try {
      result = producer.apply(withContext(message, Context.current().with(span)));
    } catch (RuntimeException e) {
      failed(span, e);
      span.end();
      throw e;
    }
    result.whenComplete((receipt, failure) -> {
      if (failure == null) {
        span.setAttribute(MESSAGE_ID, receipt.messageId());
        span.setAttribute(QUEUE, Integer.toString(receipt.queue()));
      } else {
        failed(span, failure);
      }
      span.end();
    });
    return result;
  }

  /** The span and the producer's baggage are current while the listener runs. */
  @Override
  @SuppressWarnings("try")
  public Verdict consume(ConsumedMessage message, MessageListener listener) throws Exception {
    Context sent = context(message);
    Span span =
        span("process", SpanKind.CONSUMER, message.topic())
            .setParent(sent)
            .setAttribute(MESSAGE_ID, message.messageId())
            .setAttribute(QUEUE, Integer.toString(message.queue()))
            .setAttribute("messaging.keelmq.attempt", message.attempt())
            .startSpan();
    try (Scope ignored = sent.with(span).makeCurrent()) {
      return listener.consume(message);
    } catch (Exception e) {
      failed(span, e);
      throw e;
    } finally {
      span.end();
    }
  }

  /**
   * Returns the producer's context, for a message from {@code Consumer.receive} or a reader. It is
   * the root context if the message has no valid one.
   */
  public Context context(ReadMessage message) {
    var fields = new HashMap<>(message.properties());
    if (!message.traceContext().isEmpty()) {
      fields.putIfAbsent(TRACE_PARENT, message.traceContext());
    }
    return propagator.extract(Context.root(), fields, FIELDS);
  }

  private OutgoingMessage withContext(OutgoingMessage message, Context context) {
    OutgoingMessage.Builder copy = message.toBuilder();
    propagator.inject(
        context,
        copy,
        (to, name, value) -> {
          to.property(name, value);
          if (name.equals(TRACE_PARENT)) {
            to.traceContext(value);
          }
        });
    return copy.build();
  }

  private SpanBuilder span(String operation, SpanKind kind, String topic) {
    return tracer
        .spanBuilder(operation + " " + topic)
        .setSpanKind(kind)
        .setAttribute("messaging.system", "keelmq")
        .setAttribute("messaging.operation.name", operation)
        .setAttribute("messaging.operation.type", operation)
        .setAttribute("messaging.destination.name", topic);
  }

  private static void failed(Span span, Throwable failure) {
    span.recordException(failure)
        .setAttribute("error.type", failure.getClass().getName())
        .setStatus(StatusCode.ERROR);
  }
}
