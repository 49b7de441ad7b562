package io.keelmq.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.testing.FakeGroup;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReaderTest {

  private static final int QUEUES = 2;

  private FakeGroup group;
  private KeelClient client;

  @BeforeEach
  void start() throws Exception {
    group = new FakeGroup().withTopic("orders", QUEUES);
    client = KeelClient.builder().endpoints(group.nameServer.address()).build();
  }

  @AfterEach
  void stop() {
    client.close();
    group.close();
  }

  @Test
  void readsToTheEndInTheOrderOfOffsets() {
    fill(300, 100);
    try (Reader reader = client.reader("orders").maxPoll(7).open()) {
      var next = new TreeMap<Integer, Long>();
      int read = 0;
      for (ReadMessage message : reader) {
        assertEquals(next.getOrDefault(message.queue(), 0L), message.offset());
        next.put(message.queue(), message.offset() + 1);
        assertEquals("m" + message.queue() + "-" + message.offset(), text(message));
        read++;
      }

      assertEquals(300, read);
      assertTrue(reader.atEnd());
      assertEquals(next, reader.nextOffsets());
    }
  }

  @Test
  void continuesAtItsOffsetsWhenStreamsBreakAndLeadersChange() {
    fill(2_000, 100);
    try (Reader reader =
        client.reader("orders").follow(true).prefetchBytes(64 << 10).maxPoll(50).open()) {
      var next = new TreeMap<Integer, Long>();
      for (int read = 0, polls = 0; read < 2_000; polls++) {
        if (polls % 5 == 1) {
          int opened = group.openedReads.get();
          Progress.until(
              () -> {
                // Repeated, because a stream that is still opening cannot be broken. A reader
                // with a full buffer sees the break only when it reads on, so the leader must
                // also move away from the replica that serves it.
                group.lead((group.leader() + 1) % 3);
                group.breakStreams();
                return group.openedReads.get();
              },
              found -> found > opened);
        }
        for (ReadMessage message : reader.poll(Duration.ofSeconds(20))) {
          assertEquals(next.getOrDefault(message.queue(), 0L), message.offset());
          next.put(message.queue(), message.offset() + 1);
          read++;
        }
      }

      assertTrue(group.openedReads.get() > 3, "streams: " + group.openedReads);
    }
  }

  @Test
  void reportsARemovedGroupThatItHadNotReadToTheEnd() {
    try (Reader reader = client.reader("orders").follow(true).prefetchBytes(64 << 10).open()) {
      fill(2_000, 8 << 10);
      group.breakStreams();
      Progress.until(reader::fetchedBytes, found -> found >= 64 << 10);
      removeGroup();

      var lost =
          assertThrows(
              MessagesTrimmed.class,
              () -> {
                while (!reader.poll(Duration.ofSeconds(20)).isEmpty()) {
                  Thread.onSpinWait();
                }
              });

      assertEquals(reader.nextOffsets().get(lost.queue()), lost.fromOffset());
    }
  }

  @Test
  void fetchesNoMoreThanItsLimit() {
    int bodyBytes = 8 << 10;
    fill(2_000, bodyBytes);
    try (Reader reader = client.reader("orders").prefetchBytes(64 << 10).open()) {
      int read = 0;
      long most = 0;
      while (!reader.atEnd()) {
        read += reader.poll(Duration.ofSeconds(20)).size();
        most = Math.max(most, reader.fetchedBytes());
      }

      assertEquals(2_000, read);
      // Up to 8 responses of 16 messages can be on their way, and one is read at the limit.
      long bound = (64 << 10) + 9 * 16L * (bodyBytes + 200);
      assertTrue(most <= bound, "held " + most + " of " + bound);
    }
  }

  @Test
  void reportsRemovedMessagesAndContinuesAfterThem() {
    fill(40, 10);
    try (Reader reader = client.reader("orders").queues(0).open()) {
      reader.iterator().next();
      reader.commitSync("billing");
    }
    group.log.trim("orders", 0, 15);

    try (Reader reader =
        client.reader("orders").queues(0).from(StartAt.committed("billing")).open()) {
      long committed = reader.nextOffsets().get(0);
      var lost = assertThrows(MessagesTrimmed.class, () -> reader.poll(Duration.ofSeconds(20)));
      ReadMessage next = reader.poll(Duration.ofSeconds(20)).get(0);

      assertEquals(0, lost.queue());
      assertEquals(committed, lost.fromOffset());
      assertEquals(15, lost.toOffset());
      assertEquals(15, next.offset());
    }
  }

  @Test
  void startsAtCommittedOffsets() {
    fill(40, 10);
    try (Reader reader = client.reader("orders").queues(1).maxPoll(5).open()) {
      reader.poll(Duration.ofSeconds(20));
      reader.commitSync("billing");
    }

    try (Reader reader = client.reader("orders").from(StartAt.committed("billing")).open()) {
      assertEquals(5, reader.nextOffsets().get(1));
      assertEquals(0, reader.nextOffsets().get(0));
    }
  }

  /** Without a commit here, the consumer group may still have one in another broker group. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void skipsNothingInAQueueThatIsNewerThanTheCommittedOffsets(boolean hasCommit) {
    fill(10, 10);
    if (hasCommit) {
      try (Reader reader = client.reader("orders").queues(0).from(StartAt.latest()).open()) {
        reader.commitSync("billing");
      }
    }
    group.afterOffsets =
        () -> {
          group.grow("orders");
          // This send also adds the queue to the client's routes.
          try (Producer producer = client.producer().open()) {
            producer.sendSync(OutgoingMessage.builder("orders").queue(QUEUES).body("new").build());
          }
        };

    try (Reader reader =
        client.reader("orders").from(StartAt.committed("billing", StartAt.latest())).open()) {
      var read = new ArrayList<String>();
      reader.forEach(message -> read.add(text(message)));

      assertEquals(List.of("new"), read);
    }
  }

  @Test
  void readsFromLatestWhatIsStoredAfterOpening() {
    fill(10, 10);
    try (Reader reader =
            client.reader("orders").from(StartAt.latest()).follow(true).anyReplica(true).open();
        Producer producer = client.producer().open()) {
      var sent = producer.sendSync(OutgoingMessage.of("orders", "new"));
      // The fake does not push later messages: the reader finds them with its next stream.
      var read = new ArrayList<ReadMessage>();
      while (read.isEmpty()) {
        group.breakStreams();
        read.addAll(reader.poll(Duration.ofSeconds(5)));
      }

      assertEquals(List.of("new"), read.stream().map(ReadMessage::bodyText).toList());
      assertEquals(sent.offset(), read.get(0).offset());
    }
  }

  @Test
  void rejectsAMissingTopicAtOnce() {
    var failure = assertThrows(RequestRejected.class, () -> client.reader("nowhere").open());

    assertEquals(Code.TOPIC_NOT_FOUND, failure.code());
    assertTrue(failure.isNotFound());
  }

  @Test
  void readsNothingAfterClosing() {
    fill(10, 10);
    Reader reader = client.reader("orders").follow(true).open();

    reader.close();

    assertThrows(ClientClosed.class, () -> reader.poll(Duration.ofSeconds(1)));
  }

  @Test
  void reportsAGroupThatWasRemovedWhileItWasDisconnectedAtTheEnd() {
    try (Reader reader = client.reader("orders").queues(0).follow(true).open()) {
      Progress.untilTrue(
          () -> reader.poll(Duration.ZERO).isEmpty() && reader.caughtUp(), reader::fetchedBytes);
      group.openNothing();
      int opened = group.openedReads.get();
      Progress.until(
          () -> {
            group.breakStreams();
            return group.openedReads.get();
          },
          found -> found > opened);

      removeGroup();

      var lost = assertThrows(MessagesTrimmed.class, () -> reader.poll(Duration.ofSeconds(60)));
      assertEquals(0, lost.fromOffset());
    }
  }

  private void removeGroup() {
    var route = group.route();
    for (int replica = 0; replica < 3; replica++) {
      group.kill(replica);
    }
    group.nameServer.say(
        route.toBuilder()
            .setBrokerGroup("first")
            .clearTopics()
            .addRemovedGroups(route.getBrokerGroup())
            .build());
  }

  private void fill(int messages, int bodyBytes) {
    try (Producer producer = client.producer().open()) {
      for (int i = 0; i < messages; i++) {
        String text = "m" + i % QUEUES + "-" + i / QUEUES;
        var body = new StringBuilder(text);
        while (body.length() < bodyBytes) {
          body.append(' ');
        }
        producer.send(
            OutgoingMessage.builder("orders").queue(i % QUEUES).body(body.toString()).build());
      }
      assertTrue(producer.flush(Duration.ofMinutes(1)));
    }
  }

  private static String text(ReadMessage message) {
    return message.bodyText().strip();
  }
}
