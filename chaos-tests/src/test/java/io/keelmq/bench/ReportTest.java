package io.keelmq.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {

  @TempDir Path folder;

  @Test
  void comparesRoundByRoundAndLeavesOutFailedRounds() throws Exception {
    List<Sample> samples =
        harness(rate(100), rate(50), rate(900), "{\"error\":\"down\"}", rate(30), rate(10))
            .compare("other", List.of(Scenario.LARGE), 3);

    assertEquals(List.of(2.0, 3.0), Row.of(samples).get(0).ratios());
    assertTrue(new Report(samples, new Json()).table().contains("2.50x (2.00 to 3.00)"));
  }

  @Test
  void comparesOnlySamplesOfOneRun() throws Exception {
    var samples =
        new ArrayList<>(harness(rate(100), rate(50)).compare("a", List.of(Scenario.LARGE), 1));
    samples.addAll(harness(rate(10), rate(40)).compare("b", List.of(Scenario.LARGE), 1));

    assertEquals(
        List.of(2.0, 0.25),
        Row.of(samples).stream().flatMap(row -> row.ratios().stream()).toList());
  }

  @Test
  void refusesAHarnessThatSkipsAResult() throws Exception {
    Harness harness = harness(rate(1), rate(2), rate(3));

    assertThrows(ClusterFailure.class, () -> harness.compare("other", List.of(Scenario.LARGE), 2));
  }

  @Test
  void plotsNamesAsText() throws Exception {
    new Report(harness(rate(2), rate(1)).compare("<a&b>", List.of(Scenario.LARGE), 1), new Json())
        .write(folder);

    var plot =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(folder.resolve("plot.svg").toFile());
    assertTrue(plot.getDocumentElement().getTextContent().contains("<a&b> 1.0"));
    assertEquals(3, Files.readAllLines(folder.resolve("results.jsonl")).size());
  }

  private static String rate(int perSecond) {
    return new Json().put("msgs_per_s", perSecond).toString();
  }

  private Harness harness(String... lines) throws IOException {
    Path script =
        Files.writeString(
            folder.resolve("run.sh"),
            "#!/bin/sh\ncat <<END\n" + String.join("\n", lines) + "\nEND\n");
    assertTrue(script.toFile().setExecutable(true));
    return new Harness(script);
  }
}
