package io.keelmq.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs {@code bench --against} with a harness that prints given results. */
class ReportTest {

  @TempDir Path folder;

  @Test
  void leavesOutFailedRoundsAndFails() throws Exception {
    harness("other", rate(100), rate(50), rate(900), "{\"error\":\"down\"}", rate(30), rate(30));

    assertEquals(1, bench("other", 3));

    assertRow("other 40.0 [50.0, 30.0] 0");
    assertRow("keelmq-beside-other 100 other 40.0 2.5x");
  }

  @Test
  void comparesOnlySamplesOfOneRun() throws Exception {
    harness("a", rate(100), rate(50));
    harness("b", rate(10), rate(40));

    assertEquals(0, bench("a,b", 1));

    assertRow("keelmq-beside-a 100 a 50.0 2x");
    assertRow("keelmq-beside-b 10.0 b 40.0 0.25x");
  }

  @Test
  void refusesAHarnessThatSkipsAResultAndKeepsEarlierResults() throws Exception {
    harness("a", rate(2), rate(1), rate(2), rate(1));
    harness("b", rate(1), rate(2), rate(3));

    assertEquals(1, bench("a,b", 2));

    assertRow("keelmq-beside-a 2.00 a 1.00 2x");
    assertEquals(4, Files.readAllLines(folder.resolve("results.jsonl")).size());
  }

  @Test
  void plotsNamesAsText() throws Exception {
    harness("<a&b>", rate(2), rate(1));

    assertEquals(0, bench("<a&b>", 1));

    var plot =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(folder.resolve("plot.svg").toFile());
    assertTrue(plot.getDocumentElement().getTextContent().contains("<a&b> 1.0"));
  }

  private static String rate(int perSecond) {
    return new Json().put("msgs_per_s", perSecond).put("server_cpu_s_per_M", 7).toString();
  }

  private void harness(String peer, String... lines) throws IOException {
    Files.writeString(folder.resolve(peer), String.join("\n", lines));
    Path script = Files.writeString(folder.resolve("run.sh"), "#!/bin/sh\ncat \"${0%/*}/$3\"\n");
    assertTrue(script.toFile().setExecutable(true));
  }

  private int bench(String peers, int rounds) {
    return new CommandLine(new BenchMain())
        .execute(
            "--against=" + folder,
            "--peers=" + peers,
            "--rounds=" + rounds,
            "--loads=LARGE",
            "--out=" + folder);
  }

  private void assertRow(String cells) throws IOException {
    String table = Files.readString(folder.resolve("table.txt"));
    assertTrue(
        table.replaceAll(" +", " ").contains("large messages_per_second " + cells + "\n"), table);
  }
}
