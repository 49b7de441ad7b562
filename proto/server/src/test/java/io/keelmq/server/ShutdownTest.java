package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.testing.Progress;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ShutdownTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  private final List<String> ran = new CopyOnWriteArrayList<>();
  private final List<Integer> halts = new CopyOnWriteArrayList<>();
  private final Shutdown shutdown = new Shutdown(halts::add, LONG);

  @Test
  void runsStepsInOrderThenHaltsWithTheCode() {
    shutdown.step("first", LONG, () -> ran.add("first"));
    shutdown.step("second", LONG, () -> ran.add("second"));

    shutdown.exit(1, "test");

    assertEquals(List.of("first", "second"), ran);
    assertEquals(List.of(1), halts);
    assertTrue(shutdown.hasBegun());
  }

  @Test
  void unwindsWithoutEndingTheProcessAndAcceptsNewSteps() {
    shutdown.step("first", LONG, () -> ran.add("first"));

    assertTrue(shutdown.unwind());
    shutdown.step("second", LONG, () -> ran.add("second"));
    shutdown.exit(0, "test");

    assertEquals(List.of("first", "second"), ran);
    assertEquals(List.of(0), halts);
  }

  @Test
  void endsAPartWithoutTheProcess() {
    Shutdown part = shutdown.ofPart("group g1", reason -> ran.add("ended: " + reason));
    part.step("close", LONG, () -> ran.add("close"));

    part.exit(1, "it failed");

    assertEquals(List.of("close", "ended: it failed"), ran);
    assertFalse(shutdown.hasBegun());
    assertEquals(List.of(), halts);
  }

  @Test
  void aPartLearnsThatTheProcessEnds() {
    Shutdown part = shutdown.ofPart("group g1", reason -> ran.add("ended"));
    assertFalse(part.hasBegun());

    shutdown.exit(0, "test");

    assertTrue(part.hasBegun());
    assertEquals(List.of(), ran);
  }

  @Test
  void anInterruptOfTheCallerEndsNoStepEarly() {
    Thread caller = Thread.currentThread();
    var next = new CountDownLatch(1);
    shutdown.step(
        "slow",
        LONG,
        () -> {
          caller.interrupt();
          ran.add(next.await(200, TimeUnit.MILLISECONDS) ? "overtaken" : "slow");
        });
    shutdown.step("next", LONG, next::countDown);

    shutdown.exit(0, "test");

    assertTrue(Thread.interrupted());
    assertEquals(List.of("slow"), ran);
  }

  @Test
  void unwindReportsAHangingStep() {
    var never = new CountDownLatch(1);
    shutdown.step("hangs", Duration.ofMillis(20), never::await);

    assertFalse(shutdown.unwind());
    assertFalse(shutdown.hasBegun());
  }

  @Test
  void runsOnceAndKeepsTheFirstExitCode() {
    shutdown.step("only", LONG, () -> ran.add("only"));

    shutdown.exit(1, "first");
    shutdown.exit(2, "second");

    assertEquals(List.of("only"), ran);
    assertEquals(List.of(1), halts);
  }

  @Test
  void continuesAfterAFailedStep() {
    shutdown.step(
        "bad",
        LONG,
        () -> {
          throw new IOException("planted");
        });
    shutdown.step("good", LONG, () -> ran.add("good"));

    shutdown.exit(0, "test");

    assertEquals(List.of("good"), ran);
  }

  @Test
  void interruptsAHangingStepAndContinues() {
    var never = new CountDownLatch(1);
    shutdown.step(
        "hangs",
        Duration.ofMillis(20),
        () -> {
          try {
            never.await();
          } catch (InterruptedException e) {
            ran.add("interrupted");
          }
        });
    shutdown.step("next", LONG, () -> ran.add("next"));

    shutdown.exit(0, "test");

    assertTrue(ran.contains("next"));
    assertEquals(List.of(0), halts);
    Progress.until(() -> ran, found -> found.contains("interrupted"));
  }

  @Test
  void aStepMayCallExitLater() {
    shutdown.step("asks", LONG, () -> shutdown.exitLater(3, "again"));

    shutdown.exitLater(1, "test");

    Progress.until(() -> halts, found -> !found.isEmpty());
    assertEquals(List.of(1), halts);
  }

  /**
   * Goal: a process ends even if the shutdown hangs outside of its steps. Method: standard output
   * that never flushes.
   */
  @Test
  void haltsIfTheShutdownItselfHangs() {
    var never = new CountDownLatch(1);
    var hangs =
        new PrintStream(OutputStream.nullOutputStream()) {
          @Override
          public void flush() {
            try {
              never.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          }
        };
    PrintStream before = System.out;
    try {
      System.setOut(hangs);

      new Shutdown(halts::add, Duration.ofMillis(20)).exitLater(4, "test");

      Progress.until(() -> halts, List.of(4)::equals);
    } finally {
      System.setOut(before);
      never.countDown();
    }
  }

  /** Goal: after SIGTERM a real process runs its steps and exits with 0. Method: a child JVM. */
  @Test
  void sigtermRunsTheStepsAndExitsWith0() throws Exception {
    Process child = child("waits");
    try (var lines = child.inputReader(StandardCharsets.UTF_8)) {
      String line = lines.readLine();
      while (line != null && !line.equals("started")) {
        line = lines.readLine();
      }
      assertEquals("started", line);

      // Process.destroy would close the pipe with the child's last output.
      child.toHandle().destroy();

      var rest = lines.lines().toList();
      assertTrue(rest.contains("step ran"), rest::toString);
      assertTrue(child.waitFor(30, TimeUnit.SECONDS));
      assertEquals(0, child.exitValue());
    } finally {
      child.destroyForcibly();
    }
  }

  @Test
  void anErrorOfTheMainThreadRunsTheStepsAndExitsWith1() throws Exception {
    Process child = child("fails");
    try (var lines = child.inputReader(StandardCharsets.UTF_8)) {
      var all = lines.lines().toList();

      assertTrue(all.contains("step ran"), all::toString);
      assertTrue(all.stream().anyMatch(line -> line.contains("no such class")), all::toString);
      assertTrue(child.waitFor(30, TimeUnit.SECONDS));
      assertEquals(1, child.exitValue());
    } finally {
      child.destroyForcibly();
    }
  }

  private static Process child(String what) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            Child.class.getName(),
            what)
        .redirectErrorStream(true)
        .start();
  }

  /** The child process. */
  static final class Child {
    private Child() {}

    public static void main(String[] args) throws InterruptedException {
      var shutdown = new Shutdown();
      shutdown.step("print", LONG, () -> System.out.println("step ran"));
      shutdown.onSignal();
      System.out.println("started");
      if (args[0].equals("fails")) {
        throw new NoClassDefFoundError("no such class");
      }
      shutdown.awaitEnd();
    }
  }
}
