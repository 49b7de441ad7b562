package io.keelmq.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * One figure of KeelMQ, beside that of another broker of the same run.
 *
 * @param other empty if KeelMQ ran alone
 * @param ours by round; a round in which one of the two failed is left out
 */
record Row(Scenario scenario, Figure figure, String other, List<Double> ours, List<Double> theirs) {

  static List<Row> of(List<Sample> samples) {
    var series = new LinkedHashMap<List<Object>, List<Sample>>();
    samples.forEach(
        each ->
            series
                .computeIfAbsent(List.of(each.run(), each.scenario()), key -> new ArrayList<>())
                .add(each));
    var rows = new ArrayList<Row>();
    for (List<Sample> inTurn : series.values()) {
      List<String> others =
          inTurn.stream()
              .map(Sample::broker)
              .filter(name -> !name.equals(Sample.KEELMQ))
              .distinct()
              .toList();
      for (Figure figure : inTurn.get(0).scenario().figures()) {
        for (String other : others.isEmpty() ? List.of("") : others) {
          rows.add(paired(inTurn, figure, other));
        }
      }
    }
    return rows;
  }

  private static Row paired(List<Sample> inTurn, Figure figure, String other) {
    List<Optional<Double>> ours = values(inTurn, figure, Sample.KEELMQ);
    List<Optional<Double>> theirs = values(inTurn, figure, other);
    List<Integer> rounds =
        IntStream.range(0, ours.size())
            .filter(
                i ->
                    ours.get(i).isPresent()
                        && (other.isEmpty() || (i < theirs.size() && theirs.get(i).isPresent())))
            .boxed()
            .toList();
    return new Row(
        inTurn.get(0).scenario(),
        figure,
        other,
        rounds.stream().map(i -> ours.get(i).orElseThrow()).toList(),
        other.isEmpty()
            ? List.of()
            : rounds.stream().map(i -> theirs.get(i).orElseThrow()).toList());
  }

  private static List<Optional<Double>> values(List<Sample> samples, Figure figure, String broker) {
    return samples.stream()
        .filter(each -> each.broker().equals(broker))
        .map(each -> figure.in(each.result()))
        .toList();
  }

  /** Ours divided by theirs for each round, the lowest first. */
  List<Double> ratios() {
    return IntStream.range(0, theirs.size())
        .mapToObj(i -> ours.get(i) / theirs.get(i))
        .sorted()
        .toList();
  }

  /** NaN without values. */
  static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return sorted.isEmpty()
        ? Double.NaN
        : (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }
}
