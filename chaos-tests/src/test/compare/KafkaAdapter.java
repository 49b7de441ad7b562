import io.keelmq.bench.compare.Adapter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's client. Its consumer has assigned partitions, and stores no position. */
public final class KafkaAdapter implements Adapter {
  private static final short REPLICAS = 3;

  private final Setup setup;
  private final KafkaProducer<byte[], byte[]> producer;

  public KafkaAdapter(Setup setup) {
    this.setup = setup;
    Map<String, Object> settings =
        settings(
            setup.load().isBulk()
                ? Map.of("linger.ms", 10, "batch.size", 128 << 10, "buffer.memory", 64L << 20)
                : Map.of("linger.ms", 0));
    settings.put("acks", "all");
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  @Override
  public void createTopics() throws Exception {
    try (var admin = Admin.create(settings(Map.of()))) {
      if (admin.describeCluster().nodes().get().size() < REPLICAS) {
        throw new IllegalStateException("a broker is missing");
      }
      admin
          .createTopics(
              setup.topics().stream()
                  .map(topic -> new NewTopic(topic, setup.queues(), REPLICAS))
                  .toList())
          .all()
          .get();
    }
  }

  @Override
  public CompletableFuture<?> send(String topic, byte[] body) {
    var answer = new CompletableFuture<>();
    producer.send(
        new ProducerRecord<>(topic, body),
        (stored, failure) -> {
          if (failure == null) {
            answer.complete(stored);
          } else {
            answer.completeExceptionally(failure);
          }
        });
    return answer;
  }

  @Override
  public AutoCloseable consume(String group, Consumer<ByteBuffer> listener) {
    var consumer =
        new KafkaConsumer<>(
            settings(Map.of("max.poll.records", 5_000, "auto.offset.reset", "earliest")),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    consumer.assign(
        IntStream.range(0, setup.queues())
            .mapToObj(queue -> new TopicPartition(setup.topics().get(0), queue))
            .toList());
    return Adapter.polling(
        () ->
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(each -> listener.accept(ByteBuffer.wrap(each.value()))),
        consumer);
  }

  @Override
  public void close() {
    producer.close(Duration.ofSeconds(1));
  }

  private Map<String, Object> settings(Map<String, Object> own) {
    var all = new HashMap<>(own);
    all.put("bootstrap.servers", setup.endpoints());
    return all;
  }
}
