package io.keelmq.operate;

import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.keelmq.client.cli.CommandRun;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import io.keelmq.manual.Page;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the shop of the manual does what its page prints. Method: the test types each command of
 * the page against a cluster of processes on free ports, and waits for the output below it.
 */
@Tag("chaos")
@Tag("system")
class ShopPageTest {
  private static final Page PAGE = Page.read(Path.of("../docs/shop.md"));
  private static final String PROJECT = "docs/examples/shop";
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");

  @TempDir Path checkout;

  @AutoClose
  private final ScratchCluster scratch = ScratchCluster.create(ClusterOptions::withStableAddress);

  private final LocalCluster cluster = scratch.cluster();

  /** The shop is the first, and a running canary the last. */
  private final Deque<ChildProcess> programs = new ArrayDeque<>();

  @AfterEach
  void endPrograms() {
    programs.forEach(ChildProcess::kill);
  }

  @Test
  void shopDoesWhatThePagePrints() throws Exception {
    PathUtils.copyDirectory(
        Path.of("..", PROJECT).toRealPath(), Files.createDirectories(checkout.resolve(PROJECT)));
    var took = new HashMap<String, Duration>();

    for (String step : String.join("", PAGE.blocks("console")).split("(?m)^(?=[$>^])", -1)) {
      List<String> lines = step.lines().toList();
      long start = System.nanoTime();
      perform(lines.get(0), lines.subList(1, lines.size()));
      took.put(lines.get(0), Duration.ofNanos(System.nanoTime() - start));
    }

    assertTrue(took.get("> rush 50").toSeconds() >= 7, took::toString);
    assertEquals(List.of("C-3 was not paid in time"), printed("...not paid..."));
    assertEquals(List.of("mail: new receipt for B-1"), printed("mail: ... for B-1"));
    assertEquals(List.of("mail: new receipt for B-1"), printed("mail: new..."));
  }

  private void perform(String line, List<String> wanted) throws Exception {
    String[] words =
        WORD.matcher(line)
            .results()
            .map(word -> Objects.requireNonNullElse(word.group(1), word.group()))
            .toArray(String[]::new);
    if (line.startsWith("$ scripts/keelmq ") && !wanted.isEmpty()) {
      eventually(() -> assertPrints(wanted, keelmq(words)));
      return;
    }
    if (line.startsWith("$ scripts/keelmq ")) {
      keelmq(words);
    } else if (line.startsWith("$ java ")) {
      startJava(Arrays.asList(words).subList(2, words.length));
    } else if (line.startsWith("$ mvn ")) {
      Maven.run(checkout, Arrays.copyOfRange(words, 2, words.length));
    } else if (line.startsWith("> ")) {
      assertTrue(programs.getFirst().send(line.substring(2)), programs.getFirst()::tail);
    } else {
      switch (line) {
        case "^C" -> programs.removeLast().kill();
        case "$ scripts/cluster start" -> cluster.start(Operator.DEADLINE);
        case "$ scripts/cluster kill leader" -> cluster.kill(cluster.leader());
        case "$ scripts/cluster stop --delete" -> cluster.killEverything();
        default -> fail("the test cannot type " + line);
      }
    }
    eventually(() -> assertPrints(wanted, printed("...")));
  }

  private List<String> keelmq(String[] words) {
    return CommandRun.at(cluster.endpoints(), Arrays.copyOfRange(words, 2, words.length))
        .succeeded();
  }

  private void startJava(List<String> arguments) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command = new ArrayList<>(List.of(java, "-Duser.home=" + checkout));
    command.addAll(arguments);
    command.add("--rocketmq.name-server=" + cluster.endpoints().replace(',', ';'));
    programs.add(
        ChildProcess.start(new ProcessBuilder(command).directory(checkout.toFile()), log()));
  }

  private Path log() {
    return checkout.resolve("shop.log");
  }

  /** The different lines of the shop and its canary that match a line of the page. */
  private List<String> printed(String wanted) {
    return programs.stream()
        .limit(1)
        .flatMap(shop -> shop.log().lines())
        .filter(matching(wanted))
        .distinct()
        .toList();
  }

  private static void assertPrints(List<String> wanted, List<String> output) {
    for (String line : wanted) {
      assertTrue(output.stream().anyMatch(matching(line)), () -> line + " is not in " + output);
    }
  }

  private static Predicate<String> matching(String wanted) {
    String pattern =
        Pattern.quote(wanted).replace("...", "\\E.*\\Q").replaceAll(" +", "\\\\E +\\\\Q");
    return Pattern.compile(pattern).asMatchPredicate();
  }
}
