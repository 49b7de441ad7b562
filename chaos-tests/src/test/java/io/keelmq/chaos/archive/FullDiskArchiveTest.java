package io.keelmq.chaos.archive;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.Tmpfs;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.StartAt;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.ExitHook;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.ReachedLevels;
import io.keelmq.local.Seed;
import io.keelmq.testing.MissingTools;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import io.keelmq.testing.Tools;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Goal: disks that have filled while the store was away empty themselves when it returns. Method:
 * the data folders are small file systems in memory, which requires root. A segment is larger than
 * the free space that the brokers keep, and the bodies do not shrink. The oldest segment may be
 * full of delayed messages, for whose copies there is no space either.
 */
@Tag("chaos")
@Tag("system")
@ExtendWith(MissingTools.class)
class FullDiskArchiveTest {
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final String TOPIC = "orders";
  private static final int DISK_MEBIBYTES = 96;
  private static final int BODY_BYTES = 256 << 10;
  private static final Duration DELAY = Duration.ofSeconds(30);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private final Random random = Seeds.random(1);

  /** The hash codes of the acknowledged bodies. */
  private final Set<Integer> unread = ConcurrentHashMap.newKeySet();

  @ParameterizedTest
  @CsvSource({"1, 0", "3, 64"})
  void theDisksEmptyThemselvesWhenTheStoreReturns(int brokers, int delayed) throws IOException {
    Path dir = folder.resolve("cluster");
    Path share = Files.createDirectory(folder.resolve("share"));
    try (var disks = Tmpfs.mountData(dir, DISK_MEBIBYTES)) {
      Tools.require(disks.problem().isEmpty(), "root, to mount: " + disks.problem());
      LocalCluster cluster =
          LocalCluster.create(options(dir, share).withBrokers(brokers), new ClientBootstrap());
      try (var _ = new ExitHook(cluster::killEverything)) {
        cluster.start(DEADLINE);
        try (var client = KeelClient.connect(cluster.endpoints())) {
          ReachedLevels.await(client, DEADLINE);
          client.admin().createTopic(TOPIC, TopicType.MIXED, 1, Duration.ZERO);
          Path away = Files.move(share, folder.resolve("away"));
          Producer producer = client.producer().open();
          CompletableFuture<?> refused = fill(cluster.leader(), producer, delayed);

          Files.move(away, share);

          for (Node broker : cluster.brokers()) {
            Progress.until(
                () -> cluster.dataDir(broker).toFile().getUsableSpace() >> 20,
                mebibytes -> mebibytes > DISK_MEBIBYTES / 2);
          }
          refused.exceptionally(_ -> null).join();
          send(producer, Duration.ZERO).join();
          readAll(client);
        }
        for (Node broker : cluster.brokers()) {
          assertFalse(Files.readString(cluster.logFile(broker)).contains("No space left"));
        }
      } finally {
        cluster.killEverything();
      }
    }
  }

  private static ClusterOptions options(Path dir, Path share) {
    return ClusterOptions.onFreePorts(dir, new Seed(Seeds.one(1)))
        .withBrokerSettings(
            Map.of(
                "archive.url", "file://" + share,
                "archive.after", "5s",
                "log.segment.bytes", "16MiB",
                "disk.min.free", "8MiB"));
  }

  /** Returns the first send that the leader has refused. The producer may repeat it. */
  private CompletableFuture<?> fill(Node leader, Producer producer, int delayed) {
    for (int count = 0; ; count++) {
      CompletableFuture<?> sent = send(producer, count < delayed ? DELAY : Duration.ZERO);
      Progress.untilTrue(() -> sent.isDone() || hasRefused(leader), () -> "a send");
      if (!sent.isDone() || sent.isCompletedExceptionally()) {
        assertTrue(hasRefused(leader), sent::toString);
        return sent;
      }
    }
  }

  private static boolean hasRefused(Node leader) {
    return OpsProbe.metric(leader, "keelmq_disk_full_refusals_total") > 0;
  }

  private CompletableFuture<?> send(Producer producer, Duration delay) {
    var body = new byte[BODY_BYTES];
    random.nextBytes(body);
    var message = OutgoingMessage.builder(TOPIC).body(body);
    return producer
        .send((delay.isZero() ? message : message.delay(delay)).build())
        .thenRun(() -> unread.add(ByteBuffer.wrap(body).hashCode()));
  }

  /** The delayed messages may become due while it reads. */
  private void readAll(KeelClient client) {
    try (var reader = client.reader(TOPIC).from(StartAt.earliest()).follow(true).open()) {
      Progress.untilEquals(
          0,
          () -> {
            reader
                .poll(Duration.ofMillis(100))
                .forEach(read -> unread.remove(read.body().hashCode()));
            return unread.size();
          });
    }
  }
}
