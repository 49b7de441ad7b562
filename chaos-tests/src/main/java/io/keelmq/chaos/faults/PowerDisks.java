package io.keelmq.chaos.faults;

import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ExitHook;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A disk for each broker of a cluster that does not exist yet, in the cluster's folder: {@code
 * disks/NODE.img}, mounted at {@code disks/NODE}, with {@code data/NODE} as a link to it.
 *
 * <p>They are unmounted at the latest when this JVM exits; after a SIGKILL, {@link #freeLeftovers}
 * finds them. Owned by one thread.
 */
public final class PowerDisks implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final byte[] PROBE =
      "keelmq power cut\n".repeat(1_024).getBytes(StandardCharsets.US_ASCII);

  private final Map<String, LoopDisk> disks = new ConcurrentHashMap<>();
  private final PowerCut power = PowerCut.start();
  private final ExitHook hook = new ExitHook(this::unmountAll);

  private PowerDisks() {}

  /**
   * @param bytes the size of each disk; its image uses only the space that is written
   * @throws IllegalStateException if a requirement is missing; nothing remains mounted then
   */
  public static PowerDisks create(Path clusterFolder, List<String> nodes, long bytes) {
    Path folder = clusterFolder.toAbsolutePath().resolve("disks");
    var made = new PowerDisks();
    try {
      Path data = Files.createDirectories(clusterFolder.toAbsolutePath().resolve("data"));
      for (String node : nodes) {
        var disk = LoopDisk.create(folder.resolve(node + ".img"), folder.resolve(node), bytes);
        made.disks.put(node, disk);
        Path replica = Files.createDirectory(disk.folder().resolve("replica"));
        Files.createSymbolicLink(data.resolve(node), replica);
        // Makes the folder itself durable before the first cut.
        disk.unmount();
        disk.mount();
      }
      return made;
    } catch (IOException e) {
      made.close();
      throw new UncheckedIOException("cannot create disks in " + folder, e);
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  /** A replica's data folder, on its disk. */
  public Path replica(Node node) {
    return disks.get(node.id()).folder().resolve("replica");
  }

  /** Must be called before each cut: see {@link PowerCut#prepare}. */
  public void prepare(List<Node> victims) {
    power.prepare(mounts(victims));
  }

  /** Copies the image of a broker that is down. */
  public void copyImage(Node node, Path copy) {
    LoopDisk disk = disks.get(node.id());
    disk.unmount();
    disk.copyTo(copy);
    disk.mount();
  }

  /** See {@link PowerCut.Request} for the parameters. */
  PowerCut.Done cut(List<Node> victims, List<Long> stopped, List<Path> watched, Duration linger) {
    return power.cut(new PowerCut.Request(mounts(victims), stopped, watched, PATIENCE, linger));
  }

  /**
   * Mounts a disk again after a cut. Two probe files show whether the cut was like a power loss.
   *
   * @return the error; empty if synced data is there and unsynced data is not
   */
  Optional<String> restore(String node) {
    disks.get(node).unmount();
    disks.get(node).mount();
    if (!Arrays.equals(probe(node, "probe-synced"), PROBE)) {
      return Optional.of(
          "the disk of " + node + " lost synced data, which a power loss must not do");
    }
    if (Arrays.equals(probe(node, "probe-unsynced"), PROBE)) {
      return Optional.of(
          "the disk of " + node + " kept unsynced data, so the power loss had no effect");
    }
    return Optional.empty();
  }

  private List<Path> mounts(List<Node> nodes) {
    return nodes.stream().map(node -> disks.get(node.id()).folder()).toList();
  }

  private byte[] probe(String node, String name) {
    try {
      Path file = disks.get(node).folder().resolve(name);
      return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Unmounts the disks; the images keep their content. */
  @Override
  public void close() {
    power.close();
    unmountAll();
    hook.close();
  }

  private void unmountAll() {
    // Failures are reported only after all other disks were unmounted.
    Optional<RuntimeException> failure = Optional.empty();
    for (LoopDisk disk : List.copyOf(disks.values())) {
      try {
        disk.close();
      } catch (RuntimeException e) {
        failure = Optional.of(e);
      }
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /** Removes what a killed run left below a folder: brokers, mounts and their loop devices. */
  public static void freeLeftovers(Path base) {
    if (!Files.exists(base)) {
      return;
    }
    try (var runs = Files.list(base)) {
      for (Path run : runs.filter(Files::isDirectory).toList()) {
        if (Files.exists(run.resolve("cluster.properties"))) {
          LocalCluster.open(run, Optional.empty(), new ClientBootstrap()).killEverything();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list " + base, e);
    }
    LoopDisk.mountsBelow(base).forEach(LoopDisk::unmount);
  }
}
