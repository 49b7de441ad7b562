package io.keelmq.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.otel.OpenTelemetryTracing;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Code;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.lang.reflect.Field;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TracingTest extends ConsumerFixture {
  private final List<SpanData> ended = new CopyOnWriteArrayList<>();
  private final OpenTelemetrySdk sdk =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(new Exporter(ended)))
                  .build())
          .setPropagators(
              ContextPropagators.create(
                  TextMapPropagator.composite(
                      W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance())))
          .build();
  private final OpenTelemetryTracing tracing = new OpenTelemetryTracing(sdk);
  private KeelClient traced;

  private record Exporter(List<SpanData> ended) implements SpanExporter {
    @Override
    public CompletableResultCode export(Collection<SpanData> spans) {
      ended.addAll(spans);
      return flush();
    }

    @Override
    public CompletableResultCode flush() {
      return CompletableResultCode.ofSuccess();
    }

    @Override
    public CompletableResultCode shutdown() {
      return flush();
    }
  }

  @BeforeEach
  void connect() {
    traced =
        KeelClient.builder()
            .endpoints(group.nameServer.address())
            .callTimeout(LONG)
            .tracing(tracing)
            .build();
  }

  @AfterEach
  void disconnect() {
    traced.close();
    sdk.close();
  }

  @Test
  void listenerContinuesTheTraceOfTheSender() throws Exception {
    Span request = sdk.getTracer("test").spanBuilder("request").startSpan();
    Context context =
        Context.root().with(request).with(Baggage.builder().put("shop", "eu").build());
    Receipt receipt;
    try (Producer producer = traced.producer().maxBlock(LONG).open()) {
      receipt =
          context.wrapSupplier(() -> producer.sendSync(OutgoingMessage.of("orders", "m"))).get();
    }

    var seen = new CompletableFuture<Context>();
    try (Consumer consumer =
        traced
            .consumer()
            .group("billing")
            .topic("orders")
            .listener(message -> {
              seen.complete(Context.current());
              return Verdict.ACK;
            })
            .open()) {
      Progress.until(consumer::stats, stats -> stats.acknowledgedMessages() == 1);
    }

    SpanData send = span("send orders");
    SpanData process = span("process orders");
    assertEquals(request.getSpanContext(), send.getParentSpanContext());
    assertEquals(send.getTraceId(), process.getTraceId());
    assertEquals(send.getSpanId(), process.getParentSpanId());
    assertEquals(process.getSpanContext(), Span.fromContext(seen.get()).getSpanContext());
    assertEquals("eu", Baggage.fromContext(seen.get()).getEntryValue("shop"));
    var id = AttributeKey.stringKey("messaging.message.id");
    assertEquals(receipt.messageId(), send.getAttributes().get(id));
    assertEquals(receipt.messageId(), process.getAttributes().get(id));
  }

  @Test
  void failuresEndTheirSpansAndReachTheCaller() {
    fill(0, "m");
    try (Producer producer = traced.producer().open();
        Consumer consumer =
            traced
                .consumer()
                .group("billing")
                .topic("orders")
                .listener(message -> {
                  throw new IllegalStateException("card expired");
                })
                .open()) {
      var blankKey = OutgoingMessage.builder("orders").key(" ").build();
      assertThrows(RequestRejected.class, () -> producer.send(blankKey));
      Progress.until(consumer::stats, stats -> stats.listenerFailures() > 0);
    }
    var late = new CompletableFuture<Receipt>();
    tracing.send(OutgoingMessage.of("late", "m"), message -> late);
    late.completeExceptionally(new Unavailable(Code.NO_LEADER, "no leader"));

    for (String name : List.of("send orders", "process orders", "send late")) {
      assertEquals(StatusCode.ERROR, span(name).getStatus().getStatusCode(), name);
    }
  }

  @Test
  void findsTheContextOfAMessageWithoutProperties() {
    String trace = "ab".repeat(16);
    try (Producer producer = client.producer().maxBlock(LONG).open()) {
      OutgoingMessage.Builder message = OutgoingMessage.builder("orders").queue(0);
      producer.sendSync(message.traceContext("00-" + trace + "-00000000000000cd-01").build());
      producer.sendSync(message.traceContext("damaged").build());
      var tooLong = message.traceContext("x".repeat(1_025)).build();
      assertEquals(
          Code.MESSAGE_PROPERTIES_TOO_LARGE,
          assertThrows(RequestRejected.class, () -> producer.send(tooLong)).code());
    }

    try (Consumer consumer = consumer().open()) {
      assertEquals(trace, senderOf(receiveOne(consumer)).getTraceId());
      assertFalse(senderOf(receiveOne(consumer)).isValid());
    }
  }

  @Test
  void theCopyOfAMessageHasAllItsFields() throws IllegalAccessException {
    OutgoingMessage.Builder full =
        OutgoingMessage.builder("orders")
            .body("m")
            .key("k")
            .tag("t")
            .property("p", "v")
            .messageGroup("g")
            .messageId("i")
            .traceContext("c")
            .bornTime(Instant.ofEpochMilli(1))
            .queue(2)
            .priority(3)
            .firstCheck(Duration.ofSeconds(4));

    for (OutgoingMessage message :
        List.of(
            full.delay(Duration.ofSeconds(5)).build(),
            full.deliverAt(Instant.ofEpochMilli(6)).build())) {
      OutgoingMessage copy = message.toBuilder().build();
      for (Field field : OutgoingMessage.class.getDeclaredFields()) {
        field.setAccessible(true);
        assertEquals(field.get(message), field.get(copy), field.getName());
      }
    }
  }

  private SpanContext senderOf(ReadMessage message) {
    return Span.fromContext(tracing.context(message)).getSpanContext();
  }

  private SpanData span(String name) {
    Progress.until(
        () -> ended, found -> found.stream().anyMatch(span -> span.getName().equals(name)));
    return ended.stream().filter(span -> span.getName().equals(name)).findFirst().orElseThrow();
  }
}
