package io.keelmq.bench.compare;

import io.keelmq.common.Json;

/**
 * A measurement in a round.
 *
 * @param counts false if it is repeated
 */
public record Attempt(
    String contender, String load, int round, Measurement result, boolean counts) {

  String line() {
    return String.join("  ", "round " + round, contender, load, result.text())
        + (counts ? "" : "  (is repeated)");
  }

  Json json() {
    Json json =
        new Json()
            .put("contender", contender)
            .put("load", load)
            .put("round", round)
            .put("counts", counts)
            .put("error", result.error());
    result.figures().forEach((name, value) -> json.put(name, value.doubleValue()));
    return json;
  }
}
