package io.keelmq.client.migrate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.migrate.source.ImportReport;
import io.keelmq.client.migrate.source.Omission;
import io.keelmq.client.migrate.source.Omission.Kind;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Keeps what an import reports. */
final class RecordedReport implements ImportReport {
  final Set<Kind> skip = EnumSet.noneOf(Kind.class);
  final List<String> lines = new CopyOnWriteArrayList<>();

  /** The lines that make the exit code differ from 0. */
  final List<String> failures = new CopyOnWriteArrayList<>();

  final Map<String, Result> results = new ConcurrentHashMap<>();

  void assertHas(String... parts) {
    for (String part : parts) {
      assertTrue(lines.toString().contains(part), part + " in " + lines);
    }
  }

  void clear() {
    lines.clear();
    failures.clear();
    results.clear();
  }

  @Override
  public boolean skips(Kind kind) {
    return skip.contains(kind);
  }

  @Override
  public void omitted(Omission omission) {
    String line = omission.kind() + " " + omission.messages() + " " + omission.where();
    lines.add(line);
    if (!skips(omission.kind())) {
      failures.add(line);
    }
  }

  @Override
  public void note(String text) {
    lines.add(text);
  }

  @Override
  public void failed(String text) {
    lines.add(text);
    failures.add(text);
  }

  @Override
  public void completed(String topic, Result result) {
    results.put(topic, result);
  }
}
