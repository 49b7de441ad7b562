package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.broker.serve.read.RunRecords;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FindMessagesResponse;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A search reads archived messages, and never reports that it has seen all while it has not. */
class ArchivedSearchTest {
  private final ApiCluster cluster = new ApiCluster(1, 1);

  @BeforeEach
  void archiveAllButTheLast() {
    cluster.createTopic("t", 1);
    var producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    for (int sequence = 1; sequence <= 3; sequence++) {
      producer.publish(sequence, ApiCluster.run("t", 0, "body"));
      producer.receipt();
    }
    cluster.group.archive.turnOn();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void waitsForTheFetches() throws Exception {
    FindMessagesResponse found = find(false);

    assertEquals(3, found.getMessagesCount());
    assertTrue(found.getComplete());
  }

  @Test
  void endsBeforeAMessageThatCannotBeFetched() throws Exception {
    cluster.group.archive.goDown(Duration.ofHours(1));

    FindMessagesResponse found = find(true);

    assertEquals(1, found.getMessagesCount());
    assertFalse(found.getComplete());
    assertEquals(2, found.getRemaining());
    var failure = assertThrows(RunRecords.NotReadable.class, () -> find(false));
    assertTrue(failure.getMessage().endsWith("the store is down"), failure.getMessage());
  }

  private FindMessagesResponse find(boolean backward) throws Exception {
    var request = FindMessagesRequest.newBuilder().setTopic("t").setBackward(backward).build();
    return new MessageSearch(cluster.context(0), Optional.empty(), request, () -> false).run();
  }
}
