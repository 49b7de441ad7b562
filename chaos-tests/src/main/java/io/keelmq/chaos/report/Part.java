package io.keelmq.chaos.report;

import io.keelmq.common.Json;
import java.util.List;
import java.util.Optional;

/**
 * The result of one drill, or of all faults that shared a cluster. Immutable.
 *
 * @param problems the promises that were broken
 * @param runTrace empty for a drill
 */
public record Part(String name, List<String> problems, Json figures, Optional<RunTrace> runTrace) {

  private static final int MAX_SHOWN = 50;

  public Part {
    problems = List.copyOf(problems);
  }

  public Part(String name, List<String> problems, Json figures) {
    this(name, problems, figures, Optional.empty());
  }

  public boolean holds() {
    return problems.isEmpty();
  }

  List<String> firstProblems() {
    return problems.stream().limit(MAX_SHOWN).toList();
  }

  List<FigureTable> tables() {
    return runTrace.map(RunTrace::tables).orElse(List.of());
  }

  Json json() {
    var json =
        new Json()
            .put("name", name)
            .put("holds", holds())
            .put("problem_count", problems.size())
            .putTexts("problems", firstProblems())
            .put("figures", figures);
    runTrace.ifPresent(present -> json.put("course", present.json()));
    return json;
  }
}
