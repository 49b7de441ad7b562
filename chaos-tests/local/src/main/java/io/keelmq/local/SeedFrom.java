package io.keelmq.local;

import io.keelmq.local.ClusterFailure.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Copies sealed segments into the folder of a new broker, so that it does not have to download them
 * from its leader. They come from another broker or from a folder such as a backup.
 */
final class SeedFrom {

  @Option(
      names = "--seed-from",
      paramLabel = "NODE|FOLDER",
      description = "Copy the sealed segments of this broker or backup to the new broker first.")
  private String source;

  /** Copies the segments if the option was given. */
  void layInto(LocalCluster cluster, Node node) {
    if (source != null) {
      copy(cluster, source, node);
    }
  }

  /**
   * @param source a broker's ID, a folder with segments, or a folder whose subfolder {@code log}
   *     has them
   */
  private static void copy(LocalCluster cluster, String source, Node to) {
    Path folder =
        cluster.brokers().stream()
            .filter(node -> node.id().equals(source))
            .map(cluster::dataDir)
            .findFirst()
            .orElseGet(() -> Path.of(source));
    Path segments = Files.isDirectory(folder.resolve("log")) ? folder.resolve("log") : folder;
    Path seeds = cluster.dataDir(to).resolve("seed");
    try {
      Files.createDirectories(seeds);
      for (Path segment : sealed(segments)) {
        Files.copy(segment, seeds.resolve(segment.getFileName()));
      }
    } catch (IOException e) {
      throw new ClusterFailure(
          "no segments could be copied from %s to %s".formatted(segments, seeds), e);
    }
  }

  /** The segments with a sidecar; the last segment is still being written. */
  private static List<Path> sealed(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      List<Path> found =
          files
              .filter(file -> file.toString().endsWith(".idx"))
              .map(file -> Path.of(file.toString().replaceAll("idx$", "seg")))
              .filter(Files::isRegularFile)
              .toList();
      if (found.isEmpty()) {
        throw new ClusterFailure(Kind.NOT_FOUND, "there is no sealed segment in " + folder);
      }
      return found;
    }
  }
}
