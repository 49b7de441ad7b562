package io.keelmq.chaos.golden;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Creates and opens golden folders: an archive with the data folder of a replica as a released
 * version wrote it, and a manifest of its content. Each later version must open the folder, find
 * everything, and accept new writes.
 */
@Command(
    name = "golden",
    description = "create ARCHIVE MANIFEST with this version; verify that this version opens one.")
public final class GoldenFolder {

  /** The first line of the manifest, before the content: when the folder was closed. */
  static final String CLOSED_AT = "closed at ";

  @Command(name = "create")
  int create(
      @Parameters(paramLabel = "ARCHIVE") Path archive,
      @Parameters(paramLabel = "MANIFEST") Path manifest)
      throws Exception {
    Path folder = Files.createTempDirectory("golden-");
    var lines = new ArrayList<String>();
    try (var replica =
        GoldenReplica.open(folder, InstantSource.system(), UnaryOperator.identity())) {
      new GoldenContent(replica).write();
      lines.add(CLOSED_AT + replica.replica().state().applied().timeMillis());
      lines.addAll(GoldenManifest.of(replica.replica()));
      replica.requireSound();
    }
    pack(folder, archive);
    Files.write(manifest, lines);
    System.out.println(archive + " has " + Files.size(archive) + " bytes");
    return 0;
  }

  @Command(name = "verify")
  int verify(
      @Parameters(paramLabel = "ARCHIVE") Path archive,
      @Parameters(paramLabel = "MANIFEST") Path manifest)
      throws Exception {
    Path folder = Files.createTempDirectory("golden-");
    List<String> flaws = GoldenCheck.verify(archive, Files.readAllLines(manifest), folder);
    flaws.forEach(System.out::println);
    System.out.println(flaws.isEmpty() ? "unchanged" : "changed");
    return flaws.isEmpty() ? 0 : 1;
  }

  private static void pack(Path folder, Path archive) throws IOException {
    try (Stream<Path> found = Files.walk(folder);
        OutputStream file = Files.newOutputStream(archive);
        var zip = new ZipOutputStream(file)) {
      zip.setLevel(9);
      for (Path each :
          found.filter(Files::isRegularFile).filter(GoldenFolder::counts).sorted().toList()) {
        var entry = new ZipEntry(folder.relativize(each).toString());
        entry.setLastModifiedTime(FileTime.fromMillis(0));
        zip.putNextEntry(entry);
        Files.copy(each, zip);
        zip.closeEntry();
      }
    }
  }

  /** Excludes files without content: locks, the reserve, RocksDB's own log. */
  private static boolean counts(Path file) {
    String name = file.getFileName().toString();
    return !name.equals("reserve") && !name.startsWith("LOG");
  }

  static void unpack(Path archive, Path folder) throws IOException {
    try (var zip = FileSystems.newFileSystem(archive);
        Stream<Path> entries = Files.walk(zip.getPath("/"))) {
      for (Path entry : entries.filter(Files::isRegularFile).toList()) {
        Path target = folder.resolve(entry.getRoot().relativize(entry).toString());
        Files.createDirectories(target.getParent());
        Files.copy(entry, target);
      }
    }
  }
}
