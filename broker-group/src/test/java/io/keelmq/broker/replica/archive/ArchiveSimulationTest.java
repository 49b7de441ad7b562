package io.keelmq.broker.replica.archive;

import static io.keelmq.broker.replica.archive.ArchivedGroup.AFTER;
import static io.keelmq.broker.replica.archive.ArchivedGroup.OWN;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.ArchiveReader;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.ArchivedObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: no way in which a store is wrong or slow costs a message, or stays unreported.
 *
 * <p>Method: three replicas run the real archiver in virtual time. One at a time loses its mount,
 * reaches an outdated copy of the store, or is down. Calls hang for hours, leaders change, and old
 * backups are restored beside their running source. Each planted fault must break its promise.
 */
class ArchiveSimulationTest {

  private static final int STEPS = 60;
  private static final int MAX_BACKUPS = 2;
  private static final Duration HANG = Duration.ofHours(2);

  enum Fault {
    NONE(""),
    DROPS_AFTER_ITS_OWN_CHECK("which is not in the store"),
    TAKES_EVERY_FOLDER_FOR_THE_STORE("below a mount point"),
    MEASURES_THE_LAG_BETWEEN_CALLS("reports a lag of"),
    BACKUP_HOLDS_NOTHING("a restored backup lacks");

    final String violation;

    Fault(String violation) {
      this.violation = violation;
    }
  }

  @TempDir Path folder;

  private final List<Path> mountPoints = new ArrayList<>();
  private final List<ArchivedGroup> backups = new ArrayList<>();
  private ArchivedGroup group;
  private Random random;
  private Fault fault;
  private int folders;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(3, 60)));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void keepsItsPromises(long seed) throws IOException {
    play(seed, Fault.NONE);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void findsAPlantedFault(Fault planted) {
    var found =
        assertThrows(
            AssertionError.class,
            () -> {
              for (long seed = 1; seed <= 10; seed++) {
                play(seed, planted);
              }
            });

    assertTrue(found.getMessage().contains(planted.violation), found::getMessage);
  }

  private void play(long seed, Fault planted) throws IOException {
    random = new Random(seed);
    fault = planted;
    try (var opened = ArchivedGroup.threeReplicas(newFolder(), LevelRange.NEWEST)) {
      group = opened;
      if (fault == Fault.DROPS_AFTER_ITS_OWN_CHECK) {
        group.replicas.forEach(
            replica -> replica.droppable = own -> own.status().getCheckedIndex());
      }
      group.createTopic("t", Duration.ofHours(3).toMillis());
      for (int step = 0; step < STEPS; step++) {
        act();
        group.send("t", random.nextInt(2), 200 + random.nextInt(1_500));
        group.pass(Duration.ofMinutes(random.nextInt(20)));
        group.rounds(2);
        requireNothingLost();
      }
      heal();
      group.settle();
      requireHealthy(group);
      while (!backups.isEmpty()) {
        restoreOldestBackup();
      }
    } finally {
      backups.forEach(ArchivedGroup::close);
      backups.clear();
      mountPoints.clear();
    }
  }

  private void act() throws IOException {
    // Faults of the leader do the most harm.
    ArchivedGroup replica = random.nextBoolean() ? leader() : group.replicas.get(random.nextInt(3));
    switch (random.nextInt(16)) {
      case 0 -> unmount(replica);
      case 1 -> {
        heal();
        replica.mountCopy(newFolder());
      }
      case 2 -> {
        heal();
        replica.isDown = !replica.leads;
      }
      case 3, 4, 5 -> heal();
      case 6, 7 -> {
        replica.isDown = false;
        replica.takeOver();
      }
      case 8 -> replica.restart(OWN);
      case 9 -> hang();
      case 10 -> backUp();
      default -> {}
    }
  }

  private void unmount(ArchivedGroup replica) throws IOException {
    heal();
    mountPoints.add(replica.unmount(newFolder()));
    if (fault == Fault.TAKES_EVERY_FOLDER_FOR_THE_STORE) {
      new FileStore(replica.mount)
          .put(OWN.markerName(group.view.archive().store().getMarker()), new byte[1]);
    }
  }

  private void heal() {
    for (ArchivedGroup replica : group.replicas) {
      replica.mount = group.bucket;
      replica.isDown = false;
    }
  }

  /**
   * The leader's next call to the store waits while messages become due. The replica's timer goes
   * on.
   */
  private void hang() {
    ArchivedGroup leader = leader();
    leader.interference =
        (step, effect) -> {
          if (step.equals("lead") || step.equals("propose")) {
            effect.run();
            return;
          }
          leader.interference = ArchivedGroup.Interference.NONE;
          group.sendMany(0);
          group.pass(AFTER.plus(HANG));
          if (fault != Fault.MEASURES_THE_LAG_BETWEEN_CALLS) {
            leader.archiver.measureLag();
          }
          long lag = leader.status().getLagMillis();
          assertTrue(lag >= HANG.toMillis(), "a leader that hangs reports a lag of " + lag + " ms");
          throw new IOException("the call has reached its time limit");
        };
    leader.archiver.run();
    leader.interference = ArchivedGroup.Interference.NONE;
  }

  private void backUp() throws IOException {
    if (backups.size() == MAX_BACKUPS) {
      restoreOldestBackup();
    }
    Path to = newFolder();
    var restored = new ObjectFolder("restored-" + folders, "g0");
    backups.add(
        fault == Fault.BACKUP_HOLDS_NOTHING
            ? leader().copy(to, restored)
            : leader().backUp(to, restored, Duration.ofDays(30)));
  }

  private void restoreOldestBackup() {
    try (ArchivedGroup restored = backups.removeFirst()) {
      assertEquals(List.of(), restored.unreadable(), "a restored backup lacks messages");
      restored.settle();
      requireHealthy(restored);
    }
    requireNothingLost();
  }

  private void requireNothingLost() {
    for (Path mountPoint : mountPoints) {
      assertEquals(
          Set.of(),
          assertDoesNotThrow(() -> ArchivedGroup.namesIn(mountPoint)),
          "objects are below a mount point");
    }
    for (ArchivedGroup replica : group.replicas) {
      Path mount = replica.mount;
      replica.mount = group.bucket;
      // A replacement may be in a wrong store until its repair, while the replaced object stays.
      for (StoredRun run : replica.unreadable()) {
        assertTrue(
            isInStore(replica, run),
            "a replica has dropped %s, which is not in the store".formatted(run));
      }
      replica.mount = mount;
    }
  }

  private boolean isInStore(ArchivedGroup replica, StoredRun run) {
    var store = new FileStore(group.bucket);
    ArchivedObject object = replica.messages.list().objectOf(run.logIndex()).orElseThrow();
    ArchiveReader reader = replica.newLog().access.orElseThrow().reader;
    return assertDoesNotThrow(
            () -> Remains.of(store, reader, object, Remains.neighbours(store, object)).body(run))
        .isPresent();
  }

  private static void requireHealthy(ArchivedGroup cluster) {
    for (ArchivedGroup replica : cluster.replicas) {
      ArchiveStatus status = replica.status();
      assertEquals(List.of(), replica.unreadable());
      assertEquals("", status.getLastError());
      assertEquals(List.of(), status.getDamagedList());
      assertEquals(0, status.getLagBytes() + status.getInheritedObjects());
      assertFalse(status.getContested());
    }
  }

  private ArchivedGroup leader() {
    return group.replicas.stream().filter(replica -> replica.leads).findAny().orElseThrow();
  }

  private Path newFolder() {
    return folder.resolve("folder-" + ++folders);
  }
}
