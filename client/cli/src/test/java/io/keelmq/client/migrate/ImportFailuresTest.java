package io.keelmq.client.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.testing.FakeGroup;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What an import says when the cluster fails it. */
class ImportFailuresTest {
  private static final ImportSource.Queue QUEUE =
      new ImportSource.Queue("orders", "a", 0, 100, 110);

  private final Report report = new Report();

  /** The fake cannot delete consumer groups. */
  @Test
  void aLockThatCannotBeDeletedIsOnlyNoted() throws IOException {
    try (var group = new FakeGroup().withTopic("orders", 1);
        var client = KeelClient.connect(group.nameServer.address());
        var lock = new ImportLock(client, "orders", report)) {
      lock.take();
    }

    assertEquals(1, report.lines.size(), report.lines::toString);
    assertTrue(report.lines.get(0).contains("is not deleted"), report.lines::toString);
  }

  @Test
  void namesTheFirstCopyThatHasNoReceipt() throws IOException {
    try (var group = new FakeGroup().withTopic("orders", 1);
        var client = KeelClient.connect(group.nameServer.address());
        Producer producer = client.producer().deliveryTimeout(Duration.ofSeconds(1)).open()) {
      group.fates((replica, batch) -> FakeGroup.Fate.TOO_MANY);
      var copy =
          new QueueCopy(
              new Source(), QUEUE, 100, QueueState.getDefaultInstance(), producer, report);

      String message = assertThrows(IOException.class, copy::run).getMessage();

      assertTrue(message.startsWith("queue a/0 stops before offset 100:"), message);
    }
  }

  private static final class Report implements ImportReport {
    final List<String> lines = new ArrayList<>();

    @Override
    public boolean skips(Omission.Kind kind) {
      return false;
    }

    @Override
    public void omitted(Omission omission) {
      lines.add(omission.toString());
    }

    @Override
    public void note(String text) {
      lines.add(text);
    }
  }

  private static final class Source implements ImportSource {
    @Override
    public Page read(Queue queue, long offset) {
      var stored = new Stored(offset, () -> OutgoingMessage.builder(queue.topic()).body("m"));
      return new Page(List.of(stored), offset + 1);
    }

    @Override
    public Map<String, TopicType> topics() {
      return Map.of();
    }

    @Override
    public List<Queue> queues(String topic) {
      return List.of(QUEUE);
    }

    @Override
    public List<ConsumerGroup> groups() {
      return List.of();
    }

    @Override
    public Map<String, Map<String, Long>> offsets(String topic) {
      return Map.of();
    }

    @Override
    public List<Omission> outsideQueues(Omission.Kind kind, Collection<String> topics) {
      return List.of();
    }

    @Override
    public void close() {}
  }
}
