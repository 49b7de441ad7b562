package io.keelmq.broker.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** The seeds that find known and planted faults, so that a build need not search for them. */
final class FaultSeeds {
  private static final Path FILE = Path.of("src", "test", "resources", "fault-seeds.txt");

  private FaultSeeds() {}

  static long of(String fault) {
    return read().getOrDefault(fault, 1L);
  }

  /** Changes the file only with {@code -Dseeds.refresh}. */
  static void found(String fault, long seed) {
    if (!Boolean.getBoolean("seeds.refresh")) {
      return;
    }
    Map<String, Long> seeds = read();
    seeds.put(fault, seed);
    try {
      Files.write(
          FILE, seeds.entrySet().stream().map(it -> it.getKey() + "=" + it.getValue()).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, Long> read() {
    var seeds = new TreeMap<String, Long>();
    try {
      for (String line : Files.readAllLines(FILE)) {
        String[] parts = line.split("=", 2);
        seeds.put(parts[0], Long.parseLong(parts[1]));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return seeds;
  }
}
