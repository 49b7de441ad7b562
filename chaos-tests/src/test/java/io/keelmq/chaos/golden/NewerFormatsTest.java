package io.keelmq.chaos.golden;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.datadir.Damage;
import io.keelmq.chaos.DataFolder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * A replica that finds a file with a newer format does not start. It names the file and the remedy,
 * does not treat the file as damaged, and does not change it. {@code SnapshotInfoTest} tests the
 * description of a snapshot.
 */
class NewerFormatsTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/0.1.0.zip");
  private static final int SEGMENT_HEADER_BYTES = 32;
  private static final int FIRST_META_BYTES = 40;

  /** A kind of file, a way to give it a newer format, and the expected error. */
  private record Newer(Consumer<DataFolder> how, String refusal) {}

  @TempDir Path folder;

  @Test
  void refusesNewerFormatsOfEveryKindOfFile() {
    var kinds = new LinkedHashMap<String, Newer>();
    kinds.put(
        "the last segment",
        new Newer(
            at -> DataFolder.makeNewer(at.activeSegment(), SEGMENT_HEADER_BYTES),
            ".seg has format 2, this build reads up to 1"));
    kinds.put(
        "a sealed segment",
        new Newer(
            at -> DataFolder.makeNewer(at.sealedSegments().get(0), SEGMENT_HEADER_BYTES),
            ".seg has format 2, this build reads up to 1"));
    kinds.put(
        "a sidecar",
        new Newer(
            at -> {
              Path sidecar = sidecarOf(at.sealedSegments().get(0));
              DataFolder.makeNewer(sidecar, (int) sidecar.toFile().length());
            },
            ".idx has format 2, this build reads up to 1"));
    kinds.put(
        "first.meta",
        new Newer(
            at -> DataFolder.makeNewer(at.firstMeta(), FIRST_META_BYTES),
            "first.meta has format 2, this build reads up to 1"));
    kinds.put(
        "the identity",
        new Newer(
            at -> makeTextNewer(at.identity()),
            "identity has format 2, this version reads format 1"));
    kinds.put(
        "the vote",
        new Newer(
            at -> makeTextNewer(at.raftMeta().resolve("vote")),
            "vote has format 2, this version reads format 1"));
    kinds.put(
        "the rows",
        new Newer(
            DataFolder::makeStoreNewer, "store has format 3, this version reads up to format 2"));

    assertAll(kinds.entrySet().stream().map(this::refused));
  }

  private Executable refused(Map.Entry<String, Newer> kind) {
    return () -> {
      var at = new DataFolder(folder.resolve(kind.getKey().replace(' ', '-')));
      GoldenFolder.unpack(GOLDEN, at.path());
      kind.getValue().how().accept(at);
      var before = at.contents();

      var refusal =
          assertThrows(
              Exception.class,
              () ->
                  GoldenReplica.open(at.path(), InstantSource.system(), UnaryOperator.identity())
                      .close(),
              kind.getKey());

      assertTrue(
          refusal.getMessage().contains(kind.getValue().refusal()),
          () -> kind.getKey() + ": " + refusal.getMessage());
      assertTrue(
          refusal.getMessage().contains("upgrade this replica")
              || refusal.getMessage().contains("start the version that wrote it"),
          refusal::getMessage);
      assertTrue(Damage.in(refusal).isEmpty(), kind.getKey());
      assertEquals(before, at.contents(), kind.getKey());
    };
  }

  private static Path sidecarOf(Path segment) {
    String name = segment.getFileName().toString();
    return segment.resolveSibling(name.replace(".seg", ".idx"));
  }

  /**
   * Changes the format in a text file with the format in its first line and a checksum in its last
   * one.
   */
  private static void makeTextNewer(Path file) {
    try {
      String text = Files.readString(file);
      String body = text.substring(0, text.lastIndexOf("crc32c "));
      String newer = body.replaceFirst(" 1\n", " 2\n");
      assertTrue(!newer.equals(body), () -> "no format in " + body);
      var crc = new CRC32C();
      crc.update(newer.getBytes(StandardCharsets.UTF_8));
      Files.writeString(file, newer + "crc32c %08x\n".formatted(crc.getValue()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
