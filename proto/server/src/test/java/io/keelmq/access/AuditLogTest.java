package io.keelmq.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.server.SystemScheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {

  private static final InetAddress FROM = InetAddress.getLoopbackAddress();

  @TempDir Path folder;
  private long millis;

  @Test
  void aNameCannotAddALine() throws IOException {
    try (AuditLog log = open(1 << 20)) {
      log.refusal("eve\"}\n{\"event\":\"change", FROM, "console", "no");
    }

    assertEquals(
        List.of(
            "{\"time\":\"1970-01-01T00:00:00Z\",\"event\":\"refusal\",\"user\":\"eve\\\"}\\n{\\\"event\\\":\\\"change\",\"from\":\""
                + FROM.getHostAddress()
                + "\",\"call\":\"console\",\"result\":\"no\",\"skipped\":0}"),
        lines());
  }

  @Test
  void limitsRefusalsAndCountsTheSkippedOnes() throws IOException {
    try (AuditLog log = open(1 << 20)) {
      IntStream.range(0, 50).forEach(i -> log.refusal("eve", FROM, "call", "no"));
      IntStream.range(0, 200).forEach(i -> log.refusal("user" + i, FROM, "call", "no"));
      millis += 60_000;
      log.refusal("eve", FROM, "call", "no");
    }

    List<String> lines = lines();
    assertEquals(AuditLog.REFUSALS_PER_MINUTE + 1, lines.size());
    assertTrue(lines.get(AuditLog.REFUSALS_PER_CALLER).contains("user0"));
    assertTrue(lines.getLast().endsWith("\"skipped\":105}"), lines::toString);
  }

  @Test
  void keepsFourOlderFiles() throws IOException {
    try (AuditLog log = open(1)) {
      IntStream.range(0, 8).forEach(i -> log.change("anna", FROM, "call", "number " + i, "OK"));
    }

    assertTrue(lines().get(0).contains("number 7"));
    assertTrue(Files.readString(folder.resolve("audit.log.4")).contains("number 3"));
    assertFalse(Files.exists(folder.resolve("audit.log.5")));
  }

  @Test
  void saysWhetherItsTailLeavesOutOlderLines() throws IOException {
    AuditLog log = written(1 << 20, 3);

    assertEquals(List.of(), log.tail(3).getGapsList());
    assertEquals(lines().subList(1, 3), log.tail(2).getLinesList());
    assertLinesMatch(List.of("has older lines than its last 2 in .*"), log.tail(2).getGapsList());
  }

  @Test
  void saysThatItsTailLeavesOutOlderFiles() throws IOException {
    assertLinesMatch(
        List.of("has older lines than its last 2 in .*"), written(1, 3).tail(100).getGapsList());
  }

  @Test
  void saysThatLinesWereLostAndThatItCannotBeRead() throws IOException {
    Files.createDirectory(folder.resolve("audit.log"));

    assertEquals(
        List.of(
            "could not write 3 lines since its start", "has no audit.file that it can read back"),
        written(1 << 20, 3).tail(100).getGapsList());
  }

  private AuditLog written(long fileBytes, int lines) {
    try (AuditLog log = open(fileBytes)) {
      IntStream.range(0, lines).forEach(i -> log.change("anna", FROM, "call", "number " + i, "OK"));
      return log;
    }
  }

  private AuditLog open(long fileBytes) {
    return new AuditLog(
        Optional.of(folder.resolve("audit.log")),
        fileBytes,
        new SystemScheduler(() -> Instant.ofEpochMilli(millis)));
  }

  private List<String> lines() throws IOException {
    return Files.readAllLines(folder.resolve("audit.log"));
  }
}
