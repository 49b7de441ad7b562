package io.keelmq.broker.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.broker.state.model.BodyAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** A run for an object. */
record SampleRun(long topicId, int queue, BodyAddress address, ByteBuffer body) {

  /** Runs of JSON in the order of the log, with ten in each entry. Each topic has two queues. */
  static List<SampleRun> log(Random random, long firstIndex, int count, int topics, int bytes) {
    var runs = new ArrayList<SampleRun>();
    int position = 0;
    for (int i = 0; i < count; i++) {
      var json = new StringBuilder();
      while (json.length() < bytes) {
        json.append("{\"article\":").append(random.nextInt(1_000)).append(",\"state\":\"paid\"},");
      }
      position = i % 10 == 0 ? 100 : position;
      var address = new BodyAddress(firstIndex + i / 10, position);
      ByteBuffer body = UTF_8.encode(json.toString());
      runs.add(new SampleRun(random.nextInt(topics), random.nextInt(2), address, body));
      position += body.remaining();
    }
    return runs;
  }

  static List<SampleRun> sorted(List<SampleRun> runs) {
    return runs.stream()
        .sorted(Comparator.comparingLong(SampleRun::topicId).thenComparingInt(SampleRun::queue))
        .toList();
  }

  static ArchiveObject store(ObjectStore store, String name, List<SampleRun> runs)
      throws IOException {
    try (var writer = ObjectWriter.create(store, name)) {
      for (SampleRun run : sorted(runs)) {
        writer.add(run.topicId, run.queue, run.address, run.body);
      }
      return writer.finish();
    }
  }

  int bytes() {
    return body.remaining();
  }
}
