package io.keelmq.operate;

import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.migrate.ImportSource;
import io.keelmq.client.migrate.TopicImport;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("chaos")
class ImportTest {
  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  /** Two queues that begin at offset 100, and have only even offsets. */
  private static final class Source implements ImportSource {
    long end = 120;
    long failsAt = -1;
    long tooLargeAt = -1;
    long consumed = 105;

    @Override
    public Map<String, TopicType> topics() {
      return Map.of();
    }

    @Override
    public List<Queue> queues(String topic) {
      return List.of(new Queue(topic, "a", 0, 100, end), new Queue(topic, "b", 0, 100, end));
    }

    @Override
    public Page read(Queue queue, long offset) throws IOException {
      if (offset == failsAt) {
        throw new IOException("planted");
      }
      long next = Math.min(end, offset + 10);
      return new Page(
          LongStream.range(offset, next)
              .filter(at -> at % 2 == 0)
              .mapToObj(
                  at ->
                      new Stored(
                          at,
                          OutgoingMessage.builder(queue.topic())
                              .body(new byte[at == tooLargeAt ? 5 << 20 : 1])))
              .toList(),
          next);
    }

    @Override
    public List<ConsumerGroup> groups() {
      return List.of(
          ConsumerGroup.newBuilder()
              .setConsumerGroup("billing")
              .setKind(ConsumerGroupKind.LEASE)
              .build());
    }

    @Override
    public OptionalLong offset(String group, Queue queue) {
      return OptionalLong.of(consumed);
    }

    @Override
    public void close() {}
  }

  private final Source source = new Source();

  private TopicImport.Result copy(String topic) throws IOException {
    source.groups().forEach(KEEL.client().admin()::createConsumerGroup);
    return new TopicImport(source, KEEL.client(), topic).run(TopicType.MIXED, source.groups());
  }

  @Test
  void continuesWithoutCopiesAndNeverMovesAGroupBack() throws IOException {
    source.failsAt = 110;
    assertThrows(IOException.class, () -> copy("orders"));
    source.failsAt = -1;

    assertEquals(new TopicImport.Result(15, 5, 0, 1), copy("orders"));
    assertEquals(new TopicImport.Result(0, 20, 0, 0), copy("orders"));
    source.end = 124;
    source.consumed = 100;
    assertEquals(new TopicImport.Result(4, 20, 0, 0), copy("orders"));
    assertEquals(
        Map.of(0, 3L, 1, 3L), KEEL.client().admin().offsets("billing", "orders").offsets());
  }

  @Test
  void refusesASourceThatWasCreatedAgain() throws IOException {
    copy("again");
    source.end = 102;

    assertHas(assertThrows(IOException.class, () -> copy("again")).getMessage(), "created again");
  }

  @Test
  void neverSkipsAMessageThatIsRefused() {
    source.tooLargeAt = 104;
    for (int run = 0; run < 2; run++) {
      assertHas(assertThrows(IOException.class, () -> copy("large")).getMessage(), "a/0@104");
    }
  }

  @Test
  void refusesATopicThatOthersHaveWrittenTo() throws IOException {
    copy("shared");
    try (Producer producer = KEEL.client().producer().open()) {
      producer.sendSync(OutgoingMessage.of("shared", "new"));
    }

    assertHas(
        assertThrows(IOException.class, () -> copy("shared")).getMessage(),
        "needs the topic for itself");
  }
}
