package io.keelmq.chaos.power;

import io.keelmq.chaos.faults.LoopDisk;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A disk for each broker of a cluster that does not exist yet, in the cluster's folder: {@code
 * disks/NODE.img}, mounted at {@code disks/NODE}, with {@code data/NODE} as a link to it.
 *
 * <p>They are unmounted at the latest when this JVM exits; after a SIGKILL, {@link #freeLeftovers}
 * finds them. Owned by one thread.
 */
public final class PowerDisks implements AutoCloseable {

  private static final long BYTES = 1L << 30;
  private static final byte[] PROBE =
      "keelmq power cut\n".repeat(1_024).getBytes(StandardCharsets.US_ASCII);

  private final Map<String, LoopDisk> disks;
  private final Thread hook;

  private PowerDisks(Map<String, LoopDisk> disks) {
    this.disks = disks;
    this.hook = new Thread(this::unmountAll, "unmount-on-exit");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /**
   * @throws IllegalStateException if a requirement is missing; nothing remains mounted then
   */
  public static PowerDisks create(Path clusterFolder, List<String> nodes) {
    return create(clusterFolder, nodes, BYTES);
  }

  /** As above, with disks of this size. The images use only the space that is written. */
  public static PowerDisks create(Path clusterFolder, List<String> nodes, long bytes) {
    Path folder = clusterFolder.toAbsolutePath().resolve("disks");
    var made = new PowerDisks(new TreeMap<>());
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

  /**
   * Cuts the power of a running broker, and mounts its disk again. The broker stays down.
   *
   * @throws IllegalStateException if the cut did not have the effect of a power loss
   */
  public void cut(LocalCluster cluster, Node broker, Runnable atTheCut, Runnable afterTheKill) {
    LoopDisk disk = disk(broker.id());
    try (PowerCut power = PowerCut.start()) {
      List<Path> mounts = List.of(disk.folder());
      power.prepare(mounts);
      atTheCut.run();
      power.cut(
          new PowerCut.Request(
              mounts, List.of(cluster.pid(broker)), List.of(), Duration.ZERO, Duration.ZERO));
      cluster.kill(broker);
      afterTheKill.run();
    }
    disk.unmount();
    disk.mount();
    String flaw = cutFlaw(broker.id());
    if (!flaw.isEmpty()) {
      throw new IllegalStateException(flaw);
    }
  }

  LoopDisk disk(String node) {
    return disks.get(node);
  }

  Collection<String> nodes() {
    return disks.keySet();
  }

  /** A replica's data folder, on its disk. */
  Path replica(String node) {
    return disk(node).folder().resolve("replica");
  }

  /**
   * Whether the last cut had the effect of a power loss, by the two probe files on the disk.
   *
   * @return the error; empty if synced data is there and unsynced data is not
   */
  String cutFlaw(String node) {
    if (!Arrays.equals(probe(node, "probe-synced"), PROBE)) {
      return "the disk of " + node + " lost synced data, which a power loss must not do";
    }
    if (Arrays.equals(probe(node, "probe-unsynced"), PROBE)) {
      return "the disk of " + node + " kept unsynced data, so the power loss had no effect";
    }
    return "";
  }

  private byte[] probe(String node, String name) {
    try {
      Path file = disk(node).folder().resolve(name);
      return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Unmounts the disks; the images keep their content. */
  @Override
  public void close() {
    unmountAll();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already exiting, and the hook runs.
      hook.isAlive();
    }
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
