package io.keelmq.client.migrate.plan;

import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.common.Json;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The findings and the lines of a plan so far. */
final class Draft {
  @FunctionalInterface
  interface Question<T> {
    T ask() throws IOException;
  }

  /** A set, because several brokers or messages can show the same case. */
  private final Set<Finding> findings =
      new TreeSet<>(
          Comparator.comparing(Finding::difference)
              .thenComparing(Finding::subject)
              .thenComparing(Finding::details));

  private final List<String> lines = new ArrayList<>();

  void report(Difference difference, String subject, String details) {
    findings.add(new Finding(difference, subject, details));
  }

  void define(Json line) {
    lines.add(line.toString());
  }

  /** Empty if RocketMQ lacks the feature, or refuses. A refusal becomes a finding. */
  <T> Optional<T> examine(String subject, Question<T> question) throws IOException {
    try {
      return Optional.of(question.ask());
    } catch (Rocketmq.Refusal e) {
      if (e.code() != ResponseCode.NOT_SUPPORTED.number()) {
        report(Difference.NOT_EXAMINED, subject, e.getMessage());
      }
      return Optional.empty();
    }
  }

  List<Finding> findings() {
    return List.copyOf(findings);
  }

  List<String> lines() {
    return List.copyOf(lines);
  }
}
