package io.keelmq.testing;

import io.keelmq.testing.TestRecord.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Records the duration and CPU time of each test class, and each failed, skipped or aborted test
 * with its reason, in the folder that the property {@code test.records} names. JUnit registers it
 * for all tests. Thread-safe.
 */
public final class TestRecorder implements TestExecutionListener {

  static final String FOLDER_PROPERTY = "test.records";

  private record Start(long nanos, long cpuMillis) {}

  private final Map<TestIdentifier, Start> starts = new HashMap<>();
  private Optional<Path> folder = Optional.empty();

  /** Called by JUnit. */
  public TestRecorder() {}

  @Override
  public synchronized void testPlanExecutionStarted(TestPlan plan) {
    folder = plan.getConfigurationParameters().get(FOLDER_PROPERTY).map(Path::of);
  }

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    // The time of a nested class is part of the time of the class around it.
    boolean outermost = test.getUniqueIdObject().getSegments().size() == 2;
    if (outermost) {
      starts.put(test, new Start(System.nanoTime(), cpuMillis()));
    }
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier test, String reason) {
    write(Kind.SKIP, test, reason);
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
      write(Kind.SKIP, test, result.getThrowable().map(Throwable::getMessage).orElse("no reason"));
    } else if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      write(Kind.FAILURE, test, result.getThrowable().map(Throwable::toString).orElse("no reason"));
    }
    Start start = starts.remove(test);
    if (start != null) {
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start.nanos());
      write(Kind.DURATION, test, Long.toString(millis));
      write(Kind.CPU, test, Long.toString(cpuMillis() - start.cpuMillis()));
    }
  }

  private void write(Kind kind, TestIdentifier test, String value) {
    try {
      if (folder.isPresent()) {
        new TestRecord(kind, name(test), value).appendTo(folder.get());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long cpuMillis() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
  }

  private static String name(TestIdentifier test) {
    TestSource source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) {
      return method.getClassName() + "." + test.getLegacyReportingName();
    }
    return source instanceof ClassSource type ? type.getClassName() : test.getDisplayName();
  }
}
