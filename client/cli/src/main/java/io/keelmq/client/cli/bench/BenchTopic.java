package io.keelmq.client.cli.bench;

import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.Session;
import io.keelmq.v1.Code;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.util.List;
import picocli.CommandLine.Option;

/** The options of a benchmark that creates and fills its topic. */
final class BenchTopic {
  @Option(
      names = "--queues",
      paramLabel = "N",
      defaultValue = "4",
      description = "queues of the topic if it is created; default 4")
  int queues;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      defaultValue = "1024",
      converter = Converters.Size.class,
      description = "size of a message body, e.g. 1024, 64KiB; default 1024")
  long size;

  void check() {
    Limits.check("--size", size, 0, 4 << 20);
    Limits.check("--queues", queues, 1, 1_024);
  }

  void make(Session cluster, String topic) {
    try {
      cluster
          .admin()
          .createTopic(
              Topic.newBuilder()
                  .setTopic(topic)
                  .setType(TopicType.NORMAL)
                  .setQueues(queues)
                  .build(),
              List.of());
    } catch (RequestRejected e) {
      // A topic with other settings serves as well.
      if (e.code() != Code.TOPIC_EXISTS) {
        throw e;
      }
    }
  }
}
