package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets a child process run out of memory. */
class MemoryGuardTest {

  private static final String SWALLOWED = "swallowed";
  private static final String UNCAUGHT = "uncaught";
  private static final String HEAP = "heap";

  private static final Path SHIPPED =
      Path.of("..", "scripts", "distribution", "src", "conf", "broker.jvm");

  @TempDir private Path folder;

  /**
   * Allocates direct memory until none is left, then continues, as a library that catches errors
   * does.
   */
  static final class Child {

    private Child() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      MemoryGuard.endOnUncaughtError();
      new MemoryGuard(JvmMemory.budget(), Path.of(arguments[0]), Scheduler.SYSTEM).start();
      if (arguments[1].equals(UNCAUGHT)) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      var held = new ArrayList<ByteBuffer>();
      try {
        while (true) {
          held.add(
              arguments[1].equals(HEAP)
                  ? ByteBuffer.allocate(1 << 20)
                  : ByteBuffer.allocateDirect(1 << 20));
        }
      } catch (OutOfMemoryError e) {
        System.out.println("caught with " + held.size() + " buffers: " + e);
      }
      new CountDownLatch(1).await();
    }
  }

  private int exitCode(String how) throws IOException, InterruptedException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + SHIPPED,
                "-Xmx200m",
                "-XX:MaxDirectMemorySize=64m",
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName(),
                folder.toString(),
                how)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    try {
      assertTrue(child.waitFor(60, TimeUnit.SECONDS), "it goes on without memory");
      return child.exitValue();
    } finally {
      child.destroyForcibly();
    }
  }

  @Test
  void endsAProcessThatSwallowsTheErrorOfDirectMemory() throws Exception {
    assertEquals(MemoryGuard.EXIT_CODE, exitCode(SWALLOWED));

    String output = Files.readString(folder.resolve("output"));
    assertTrue(output.contains("out of memory, this process ends: direct memory"), output);
    String reason = Files.readString(folder.resolve(LastExit.NAME));
    assertTrue(reason.startsWith("direct memory has run out"), reason);
  }

  @Test
  void leavesWordWhenTheJvmEndsTheProcessForItsHeap() throws Exception {
    assumeTrue(Files.isDirectory(Path.of("/proc/self/fd")), "no /proc");

    assertEquals(MemoryGuard.EXIT_CODE, exitCode(HEAP));

    // Written by the JVM, or by the broker when the heap was almost full.
    String reason = Files.readString(folder.resolve(LastExit.NAME));
    assertTrue(reason.contains("heap"), reason);
  }

  @Test
  void endsAProcessWhenAThreadEndsForWantOfMemory() throws Exception {
    assertEquals(MemoryGuard.EXIT_CODE, exitCode(UNCAUGHT));

    List<String> reason = Files.readAllLines(folder.resolve(LastExit.NAME));
    assertTrue(reason.get(0).contains("unable to create native thread"), reason::toString);
  }
}
