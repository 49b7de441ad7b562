package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.StatusRuntimeException;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.testing.Progress;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.DescribeTopicRequest;
import io.keelmq.v1.QueueOffset;
import io.keelmq.v1.Topic;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the metrics of a running broker with the golden file. Dashboards and alerts of users
 * depend on these names, types and labels.
 */
class MetricNamesTest {

  /** A line for each metric: its name with the unit, its type, and the names of its labels. */
  private static final Path GOLDEN = Path.of("src", "test", "resources", "golden", "metrics.txt");

  /** What this test found, in the form of the golden file. */
  private static final Path FOUND = Path.of("target", "metrics.txt");

  private static final Pattern TYPE = Pattern.compile("# TYPE (\\S+) (\\S+)");
  private static final Pattern LABELLED = Pattern.compile("(\\w+)\\{(.*)} \\S+");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"[^\"]*\"");

  @TempDir Path folder;

  @Test
  void keepsTheMetricsThatUsersKnow() throws Exception {
    try (var broker = TestBroker.start(TestBroker.options(folder), new RealDisk())) {
      broker.initialize("g0");
      use(broker.admin());

      String found =
          described(
              Progress.until(
                  () -> broker.page("/metrics"), page -> page.contains("_lag_messages{")));
      Files.writeString(FOUND, found);
      assertEquals(Files.readString(GOLDEN), found, "see " + FOUND);
    }
  }

  /** A metric with labels is only shown with a value: the lag of a group, and a refused call. */
  private static void use(AdminGrpc.AdminBlockingStub admin) {
    Progress.untilDespite(
        StatusRuntimeException.class,
        () ->
            admin
                .createTopic(
                    CreateTopicRequest.newBuilder()
                        .setTopic(Topic.newBuilder().setTopic("orders").setQueues(1))
                        .build())
                .getQueues(),
        queues -> queues == 1);
    admin.commitOffsets(
        CommitOffsetsRequest.newBuilder()
            .setConsumerGroup("billing")
            .setTopic("orders")
            .addOffsets(QueueOffset.newBuilder())
            .build());
    var unknown = DescribeTopicRequest.newBuilder().setTopic("unknown").build();
    assertThrows(StatusRuntimeException.class, () -> admin.describeTopic(unknown));
  }

  private static String described(String page) {
    var metrics = new TreeMap<String, String>();
    for (String line : page.lines().toList()) {
      Matcher type = TYPE.matcher(line);
      Matcher labelled = LABELLED.matcher(line);
      if (type.matches()) {
        metrics.put(type.group(1), type.group(2));
      } else if (labelled.matches()) {
        List<String> labels =
            LABEL.matcher(labelled.group(2)).results().map(label -> label.group(1)).toList();
        metrics.computeIfPresent(
            labelled.group(1),
            (name, known) -> known.split(" ", -1)[0] + " " + String.join(",", labels));
      }
    }
    var lines = new StringBuilder();
    metrics.forEach((name, known) -> lines.append(name).append(' ').append(known).append('\n'));
    return lines.toString();
  }
}
