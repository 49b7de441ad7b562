package io.keelmq.chaos.golden;

import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.broker.replica.retention.RetentionPolicy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Creates and opens golden folders: a zip file with the data folder of a replica as a released
 * version wrote it, and a manifest of its content. Each later version must open the folder, find
 * everything, and accept new writes.
 */
@Command(
    name = "golden",
    description = "create ZIP MANIFEST with this version; verify that this version opens one.")
public final class GoldenFolder {

  /** The first line of the manifest, before the content: when the folder was closed. */
  static final String CLOSED_AT = "closed at ";

  @Command(name = "create")
  int create(
      @Parameters(paramLabel = "ZIP") Path zip, @Parameters(paramLabel = "MANIFEST") Path manifest)
      throws Exception {
    Path folder = Files.createTempDirectory("golden-");
    var lines = new ArrayList<String>();
    // The replica then has a jump of its log time, which needs a confirmation.
    InstantSource earlier = InstantSource.offset(InstantSource.system(), Duration.ofHours(-2));
    try (var store = GoldenReplica.archiveIn(folder, Optional.of(Duration.ofSeconds(1)));
        var replica = GoldenReplica.open(folder, earlier, options -> archiving(options, store))) {
      new GoldenContent(replica).as("golden-earlier").writeOldMessages();
      replica.requireSound();
    }
    try (var store = GoldenReplica.archiveIn(folder, Optional.empty());
        var replica =
            GoldenReplica.open(
                folder, InstantSource.system(), options -> options.withArchive(store))) {
      new GoldenContent(replica).write();
      lines.add(CLOSED_AT + replica.replica().state().applied().timeMillis());
      lines.addAll(GoldenManifest.of(replica.replica()));
      replica.requireSound();
    }
    pack(folder, zip);
    Files.write(manifest, lines);
    System.out.println(zip + " has " + Files.size(zip) + " bytes");
    return 0;
  }

  @Command(name = "verify")
  int verify(
      @Parameters(paramLabel = "ZIP") Path zip, @Parameters(paramLabel = "MANIFEST") Path manifest)
      throws Exception {
    Path folder = Files.createTempDirectory("golden-");
    List<String> flaws = GoldenCheck.verify(zip, Files.readAllLines(manifest), folder);
    flaws.forEach(System.out::println);
    System.out.println(flaws.isEmpty() ? "unchanged" : "changed");
    return flaws.isEmpty() ? 0 : 1;
  }

  /** Deletes each archived segment at once, however little space that frees. */
  private static RaftReplicaOptions archiving(RaftReplicaOptions options, ArchiveAccess store) {
    return options
        .withArchive(store)
        .withRetention(
            RetentionPolicy.DEFAULT.with(0, 0, 0, Duration.ZERO).withRest(Duration.ofMillis(100)));
  }

  private static void pack(Path folder, Path zip) throws IOException {
    try (Stream<Path> found = Files.walk(folder);
        OutputStream file = Files.newOutputStream(zip);
        var files = new ZipOutputStream(file)) {
      files.setLevel(9);
      for (Path each :
          found.filter(Files::isRegularFile).filter(GoldenFolder::counts).sorted().toList()) {
        var entry = new ZipEntry(folder.relativize(each).toString());
        entry.setLastModifiedTime(FileTime.fromMillis(0));
        files.putNextEntry(entry);
        Files.copy(each, files);
        files.closeEntry();
      }
    }
  }

  /** Excludes files without content: locks, the reserve, RocksDB's own log. */
  private static boolean counts(Path file) {
    String name = file.getFileName().toString();
    return !name.equals("reserve") && !name.startsWith("LOG");
  }

  static void unpack(Path zip, Path folder) throws IOException {
    try (var files = FileSystems.newFileSystem(zip);
        Stream<Path> entries = Files.walk(files.getPath("/"))) {
      for (Path entry : entries.filter(Files::isRegularFile).toList()) {
        Path target = folder.resolve(entry.getRoot().relativize(entry).toString());
        Files.createDirectories(target.getParent());
        Files.copy(entry, target);
      }
    }
  }
}
