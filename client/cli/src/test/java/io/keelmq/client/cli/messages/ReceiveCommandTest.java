package io.keelmq.client.cli.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.cli.SharedBroker;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Message;
import io.keelmq.v1.StreamsGrpc;
import io.keelmq.v1.Trimmed;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ReceiveCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void makeTopic() {
    keelmq.broker.createTopic("orders");
  }

  private void store(String... bodies) {
    for (String body : bodies) {
      keelmq.broker.store(
          "orders", Message.newBuilder().setBody(ByteString.copyFromUtf8(body)).build());
    }
  }

  private long acknowledged() {
    return keelmq.broker.admin().describeConsumerGroup("g").getQueues(0).getCommittedOffset();
  }

  private void assertNext(String body, int attempt) {
    try (var client = keelmq.broker.connect();
        var consumer = client.consumer().group("g").topic("orders").open()) {
      ConsumedMessage next = consumer.receive(1, SharedBroker.DEADLINE).get(0);
      assertEquals(List.of(body, attempt), List.of(next.bodyText(), next.attempt()));
    }
  }

  @Test
  void printsThenAcknowledgesThatAndNoMore() {
    store("a", "b", "c");
    List<ConsumeRequest> requests = keelmq.broker.proxy.record(StreamsGrpc.getConsumeMethod());

    assertEquals(
        0, keelmq.run("receive --wait 60s --topic orders --group g --max 2 --raw".split(" ")));

    assertEquals("a\nb\n", keelmq.out());
    assertEquals(2, acknowledged());
    assertEquals(
        2,
        requests.stream()
            .filter(ConsumeRequest::hasCredit)
            .findFirst()
            .orElseThrow()
            .getCredit()
            .getMessages(),
        "messages in flight");
    assertNext("c", 1);
  }

  @Test
  void saysWhatRetentionTookBeforeItWasConsumed() {
    store("a");
    ConsumeResponse lost =
        ConsumeResponse.newBuilder()
            .setTrimmed(Trimmed.newBuilder().setWantedOffset(5).setFirstOffset(9))
            .build();
    keelmq.broker.proxy.editResponses(
        StreamsGrpc.getConsumeMethod(),
        real -> real.hasOpened() ? List.of(real, lost) : List.of(real));

    assertEquals(
        0, keelmq.run("receive --wait 60s --topic orders --group g --max 1 --raw".split(" ")));

    assertEquals("a\n", keelmq.out());
    assertTrue(keelmq.errLines().get(0).contains("offsets 5 to 8 were removed by retention"));
  }

  @Test
  void leavesLeasesAloneWithoutAck() {
    store("a");

    assertEquals(0, keelmq.run("receive --wait 60s --topic orders --group g --no-ack".split(" ")));

    assertEquals(0, acknowledged());
    assertNext("a", 2);
  }

  @Test
  void endsWithWhatThereWasWhenTheTimeIsOver() {
    store("a");

    // The command's time stands still until it has printed the message.
    keelmq.nanos = () -> keelmq.out().isEmpty() ? 0 : Duration.ofMillis(500).toNanos();

    assertEquals(
        0, keelmq.run("receive --topic orders --group g --max 5 --wait 500ms -o json".split(" ")));

    assertEquals(1, keelmq.outLines().size());
    assertTrue(keelmq.out().contains("\"consumer_group\":\"g\",\"attempt\":1}"), keelmq::out);
    assertEquals(1, acknowledged());
  }

  @Test
  void saysWhichMessagesMayComeAgain() {
    store("a");
    // The second message follows the first ack, so that it has a lease of its own.
    var second = new AtomicBoolean();
    keelmq.broker.proxy.editRequests(
        StreamsGrpc.getConsumeMethod(),
        real -> {
          ConsumeRequest.Builder stale = real.toBuilder();
          if (real.hasSettle() && second.getAndSet(true)) {
            stale.getSettleBuilder().getSettlementsBuilder(0).getLeaseBuilder().setLogIndex(1);
          } else if (real.hasSettle()) {
            store("b");
          }
          return stale.build();
        });

    int exitCode = keelmq.run("receive --wait 60s --topic orders --group g --max 2".split(" "));

    assertEquals(5, exitCode);
    assertEquals(1, acknowledged());
    assertTrue(
        keelmq.errLines().get(0).contains("1 printed messages were not acknowledged"),
        () -> keelmq.errLines().toString());
  }

  @Test
  void acknowledgesNothingThatNobodyRead() {
    store("a");
    keelmq.outStream =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException("Broken pipe");
          }
        };

    assertEquals(0, keelmq.run("receive --wait 60s --topic orders --group g".split(" ")));

    assertEquals(0, acknowledged());
    assertNext("a", 1);
  }

  @Test
  void reportsAMissingTopic() {
    assertEquals(3, keelmq.run("receive --topic none --group g".split(" ")));
  }
}
