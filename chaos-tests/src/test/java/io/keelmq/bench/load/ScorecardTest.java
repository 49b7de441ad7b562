package io.keelmq.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ScorecardTest {

  private final List<String> lines = new ArrayList<>();
  private final Scorecard report = new Scorecard(Scorecard.Format.JSON, lines::add);

  @Test
  void acceptsFiguresAtTheirLimits() {
    assertEquals("measured met met", judge(Requirement.SAME_COST, 10, 15, 15));
    assertEquals("measured met met", judge(Requirement.timesEmpty(2), 40, 10, 80));
    assertEquals("met", judge(Requirement.ZERO, 0));
    assertTrue(report.allMet());
  }

  @Test
  void findsACostThatGrowsInSmallSteps() {
    assertEquals("measured met missed", judge(Requirement.SAME_COST, 10, 13, 16));
    assertFalse(report.allMet());
  }

  @Test
  void findsGrowthThatAColdStartWouldHide() {
    assertEquals("measured met missed", judge(Requirement.SAME_COST, 50, 10, 16));
  }

  @Test
  void findsASlowRestart() {
    assertEquals("measured met missed", judge(Requirement.timesEmpty(2), 4, 7, 9));
  }

  @Test
  void allowsOneBlockOfReadsAndNoMore() {
    assertEquals("measured met missed", judge(Requirement.SAME_READS, 0, 4_096, 4_097));
  }

  @Test
  void aMissingFigureMeetsNothing() {
    assertEquals("missed", judge(Requirement.atMost(30), Double.NaN));
    assertEquals("missed", judge(Requirement.NONE, Double.POSITIVE_INFINITY));
    assertEquals("missed missed", judge(Requirement.timesEmpty(3), Double.NaN, 1));
    assertEquals("missed missed", judge(Requirement.SAME_COST, Double.POSITIVE_INFINITY, 1));
  }

  @Test
  void aLaterRowDoesNotHideOneThatFailed() {
    report.skip("failover", "needs 3 brokers");
    assertTrue(report.allMet());

    report.fail("remaining_figures", "n1 has ended");

    assertEquals("met", judge(Requirement.ZERO, 0));
    assertFalse(report.allMet());
  }

  @Test
  void printsALineOfTheTableAtOnce() {
    var table =
        new Scorecard(Scorecard.Format.TABLE, line -> lines.add(line.replaceAll(" +", " ")));
    table.beginRow("idle-sdk");
    table.beginStage(Stage.FULL, 2_000);

    table.add("idle_cores", 0.75, Requirement.atMost(0.5));

    assertEquals(
        List.of(
            "ROW STAGE SIZE FIGURE VALUE AT MOST RESULT",
            "idle-sdk full 2,000 idle_cores 0.750 0.500 missed"),
        lines);
  }

  /** The results of a new row with one value for each stage. */
  private String judge(Requirement requirement, double... values) {
    lines.clear();
    report.beginRow("row");
    for (int i = 0; i < values.length; i++) {
      report.beginStage(List.of(Stage.values()).get(i), i);
      report.add("figure", values[i], requirement);
    }
    return lines.stream()
        .map(line -> JsonParser.parseString(line).getAsJsonObject().get("result").getAsString())
        .collect(Collectors.joining(" "));
  }
}
