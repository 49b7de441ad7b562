package io.keelmq.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.keelmq.testing.TestRecord.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

class TestReportTest {

  private static final String SAMPLE = Sample.class.getName();

  @TempDir Path folder;

  @Test
  void listsSkipsWithReasonsAndMissingToolsApart() throws IOException {
    Samples.run(Sample.class, folder.resolve("one-build"), Map.of());

    assertEquals(
        List.of(
            "Skipped for a missing tool:",
            "  " + SAMPLE + ".needsATool(): missing tool: chromium",
            "Skipped for other reasons:",
            "  " + SAMPLE + "$Inner.aborts(): two lines",
            "  " + SAMPLE + ".isDisabled(): not today"),
        TestReport.skipped(TestRecord.readAll(folder)));
  }

  @Test
  void listsAFailureWithTheStartOfItsReason() throws IOException {
    Samples.run(Sample.class, folder, Map.of());

    assertEquals(
        List.of(
            "Failed tests: 1",
            "  " + SAMPLE + ".fails(): java.lang.AssertionError: " + "x".repeat(214)),
        TestReport.failed(TestRecord.readAll(folder)));
  }

  @Test
  void recordsOneDurationForAClassWithItsNestedClasses() throws IOException {
    Samples.run(Sample.class, folder, Map.of());

    List<String> lines = TestReport.slowest(TestRecord.readAll(folder));

    assertEquals(2, lines.size(), lines.toString());
    assertTrue(lines.get(1).endsWith(" s  " + SAMPLE), lines.get(1));
  }

  @Test
  void listsTheTwentySlowestClasses() throws IOException {
    for (int i = 1; i <= 25; i++) {
      new TestRecord(Kind.DURATION, "T" + i, i + "000").appendTo(folder);
    }
    new TestRecord(Kind.DURATION, "T1", "99500").appendTo(folder);
    new TestRecord(Kind.CPU, "T1", "1500").appendTo(folder);

    List<String> lines = TestReport.slowest(TestRecord.readAll(folder));

    assertEquals(
        List.of(
            "The slowest of 25 test classes:",
            "  100.5 s    1.5 CPU s  T1",
            "   25.0 s    0.0 CPU s  T25"),
        lines.subList(0, 3));
    assertEquals(List.of("    7.0 s    0.0 CPU s  T7"), lines.subList(20, lines.size()));
  }

  @Test
  void distinguishesNoSkipsFromNoRecords() throws IOException {
    assertEquals(
        List.of("No test was recorded."),
        TestReport.skipped(TestRecord.readAll(folder.resolve("absent"))));
    assertEquals(
        List.of("No test was skipped."),
        TestReport.skipped(List.of(new TestRecord(Kind.DURATION, "T", "1"))));
  }

  @Test
  void refusesADamagedRecordAndAnUnknownReport() throws IOException {
    Files.writeString(folder.resolve("1.tsv"), "SKIP\tT");

    assertThrows(IOException.class, () -> TestRecord.readAll(folder));
    assertThrows(
        IllegalArgumentException.class, () -> TestReport.main(new String[] {"fastest", "."}));
  }

  @EnabledIf(Samples.ONLY_AS_SAMPLE)
  static class Sample {

    @Test
    void needsATool() {
      throw Tools.missing("chromium", "ada", Map.of());
    }

    @Test
    @Disabled("not today")
    void isDisabled() {}

    @Test
    void fails() {
      throw new AssertionError("x".repeat(1000));
    }

    @Nested
    class Inner {
      @Test
      void aborts() {
        abort("two\nlines");
      }
    }
  }
}
