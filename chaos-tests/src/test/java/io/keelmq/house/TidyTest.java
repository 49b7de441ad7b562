package io.keelmq.house;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.house.Sources.Source;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules for source files: forbidden code, and a description for each package. */
class TidyTest {

  /** Forbidden code, and the files that may use it. */
  private static final Map<String, Set<String>> BANNED =
      new TreeMap<>(
          Map.of(
              "System.currentTimeMillis(", Set.of(),
              "new Random(", Set.of("Seed.java", "Seeds.java"),
              "Thread.sleep(", Set.of(),
              // Used only with --debug.
              "printStackTrace(", Set.of("KeelmqCommand.java"),
              "ObjectInputStream", Set.of(),
              "System.exit(", Set.of("LocalProgram.java", "KeelmqMain.java"),
              "setAccessible(", Set.of("JRaftInternals.java", "LogLevels.java"),
              "StackWalker", Set.of("Seeds.java"),
              "Thread.stop(", Set.of(),
              ".get().get()", Set.of()));

  /** The ways to wait for a time instead of a condition. */
  private static final Pattern SLEEP =
      Pattern.compile(
          String.join(
              "|",
              "(?<!void )\\bsleep(Uninterruptibly)?\\(",
              "::sleep\\b",
              "\\bpark(Nanos|Until)\\b",
              "\\bpollDelay\\(",
              "until\\(\\(\\) -> true\\)",
              "new CountDownLatch\\(\\d+\\)\\.await\\([^)]"));

  /**
   * The ends of file names. Benchmarks pace their load, and SlowApply is a planted fault. The
   * doctor in RollingRestartTest compares two samples, and needs a pause between them.
   */
  private static final Set<String> MAY_SLEEP =
      Set.of("Bench.java", "/SlowApply.java", "/RollingRestartTest.java");

  /** A wait with a fixed limit that neither has a name nor needs an option of Awaitility. */
  private static final Pattern BARE_WAIT =
      Pattern.compile("\\bawait\\(\\)(\\.atMost\\(([^()]|\\([^()]*\\))*\\))?\\.until\\(");

  /** Random input that the build does not fix. The choice of free ports is not an input. */
  private static final Pattern OWN_SEED =
      Pattern.compile(
          String.join(
              "|",
              "(?<!Free\\()new (Splittable)?Random\\((\\)|System\\.)",
              "ThreadLocalRandom\\.",
              "Math\\.random\\(",
              "Seed\\.(fresh|givenOrFresh)\\(",
              "givenOrNewSeed\\(",
              "get(Long|Integer|Property)\\(\"seed\""));

  @Test
  void programsContainNoForbiddenCode() {
    var found = new ArrayList<String>();
    for (Source source : Sources.of("src/main/java")) {
      found.addAll(banned(source));
    }

    assertEquals(List.of(), found);
  }

  @Test
  void testsDoNotSleep() {
    assertEquals(List.of(), inTests(SLEEP, MAY_SLEEP), "wait for a condition instead");
  }

  @Test
  void testsHaveNoBareWaits() {
    assertEquals(
        List.of(),
        Sources.of("src/test/java").stream()
            .filter(TidyTest::hasBareWait)
            .map(Source::name)
            .filter(
                name -> !name.contains("/house/") && !name.endsWith("/AwaitilityDefaultsTest.java"))
            .toList(),
        "use Progress, or await(\"what must happen\") if the time limit is the assertion");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"await().until(done);", "await()\n  .atMost(ofSeconds(5))\n  .until(done);"})
  void detectsABareWait(String code) {
    assertTrue(hasBareWait(new Source("Planted.java", code.lines().toList())));
  }

  @Test
  void randomTestsUseSeeds() {
    assertEquals(List.of(), inTests(OWN_SEED, Set.of()), "take the seed from Seeds");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Thread.sleep(5);",
        "TimeUnit.MILLISECONDS.sleep(300);",
        "sleep(5);",
        "Uninterruptibles.sleepUninterruptibly(pause);",
        "retry(Thread::sleep);",
        "LockSupport.parkNanos(5);",
        "LockSupport.parkUntil(end);",
        "await().pollDelay(pause).until(done);",
        "await().during(pause).until(() -> true);",
        "new CountDownLatch(1).await(1, SECONDS);"
      })
  void detectsASleep(String line) {
    assertEquals(1, lines(new Source("Planted.java", List.of(line)), SLEEP).size());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "var random = new Random();",
        "var random = new SplittableRandom();",
        "var random = new Random(System.nanoTime());",
        "ThreadLocalRandom.current().nextInt();",
        "Math.random();",
        "Seed.fresh();",
        "long seed = Long.getLong(\"seed\", 1);"
      })
  void detectsASeedThatTheBuildDoesNotFix(String line) {
    assertEquals(1, lines(new Source("Planted.java", List.of(line)), OWN_SEED).size());
  }

  @Test
  void everyPackageHasADescription() {
    var silent = new ArrayList<String>();
    Set<String> reported =
        Sources.of("src/main/java").stream()
            .filter(source -> source.name().endsWith("package-info.java"))
            .map(Source::packageName)
            .collect(Collectors.toSet());
    for (Source source : Sources.of("src/main/java")) {
      if (!reported.contains(source.packageName())) {
        silent.add(source.name());
      }
    }

    assertEquals(List.of(), silent, "add a package-info.java");
  }

  @Test
  void noTwoClassesOfAModuleShareAName() {
    assertEquals(
        List.of(), namesakes(Sources.of("src/main/java").stream().map(Source::name).toList()));
    assertEquals(
        List.of("a/src/y/B.java"),
        namesakes(List.of("a/src/x/B.java", "a/src/y/B.java", "c/src/x/B.java")));
  }

  private static List<String> namesakes(List<String> files) {
    var seen = new HashSet<String>();
    return files.stream()
        .filter(file -> !file.endsWith("package-info.java"))
        .filter(file -> !seen.add(file.replaceFirst("/src/.*/", " ")))
        .toList();
  }

  @Test
  void detectsForbiddenCode() {
    var planted =
        new Source("Planted.java", List.of("package x;", "long t = System.currentTimeMillis();"));

    assertEquals(1, banned(planted).size());
    assertEquals(
        0, banned(new Source("Planted.java", List.of("  // never Thread.sleep(1)"))).size());
  }

  private static boolean hasBareWait(Source source) {
    return BARE_WAIT
        .matcher(source.lines().stream().map(String::strip).collect(Collectors.joining()))
        .find();
  }

  private static List<String> banned(Source source) {
    var found = new ArrayList<String>();
    BANNED.forEach((word, allowed) -> {
      if (allowed.stream().noneMatch(name -> source.name().endsWith("/" + name))) {
        found.addAll(lines(source, Pattern.compile(word, Pattern.LITERAL)));
      }
    });
    return found;
  }

  private static List<String> inTests(Pattern forbidden, Set<String> allowed) {
    return Sources.of("src/test/java").stream()
        .filter(source -> !source.name().contains("/house/"))
        .filter(source -> allowed.stream().noneMatch(source.name()::endsWith))
        .flatMap(source -> lines(source, forbidden).stream())
        .toList();
  }

  private static List<String> lines(Source source, Pattern forbidden) {
    var found = new ArrayList<String>();
    for (int i = 0; i < source.lines().size(); i++) {
      String line = source.lines().get(i);
      String code = line.strip();
      boolean comment = code.startsWith("*") || code.startsWith("//") || code.startsWith("/*");
      if (!comment && forbidden.matcher(line).find()) {
        found.add(source.name() + ":" + (i + 1) + ": " + code);
      }
    }
    return found;
  }
}
