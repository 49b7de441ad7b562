package io.keelmq.bench;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keelmq.bench.compare.Measurement;
import java.util.Optional;

/** A number that a measurement gives, with its place in the JSON of each tool. */
enum Figure {
  RATE(Measurement.RATE, "messages_per_second", "msgs_per_s"),
  CPU(Measurement.SERVER_CPU, "servers.cpu_seconds_per_million_messages", "server_cpu_s_per_M"),
  P99(Measurement.P99, "latency_ms.p99", "ack_ms.p99"),
  DELIVERY_MEDIAN(Measurement.MEDIAN, "", "e2e_ms.p50"),
  DELIVERY_P99(Measurement.P99, "", "e2e_ms.p99"),
  PAUSE(Measurement.PAUSE, "longest_gap_ms.median", "gap_ms.median");

  final String title;
  private final String ownPath;
  private final String harnessPath;

  Figure(String title, String ownPath, String harnessPath) {
    this.title = title;
    this.ownPath = ownPath;
    this.harnessPath = harnessPath;
  }

  /** Empty if the measurement gave no such number. The harness writes -1 for an endless pause. */
  Optional<Double> in(JsonObject result) {
    return at(result, ownPath).or(() -> at(result, harnessPath)).filter(value -> value > 0);
  }

  private static Optional<Double> at(JsonObject result, String path) {
    Optional<JsonElement> found = Optional.of(result);
    for (String name : path.split("\\.", -1)) {
      found =
          found.filter(JsonElement::isJsonObject).map(object -> object.getAsJsonObject().get(name));
    }
    return found.filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsDouble);
  }
}
