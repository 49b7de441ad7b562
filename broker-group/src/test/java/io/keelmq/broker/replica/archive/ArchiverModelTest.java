package io.keelmq.broker.replica.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: whatever fails, each row's body can be read, and the store ends without orphans.
 *
 * <p>Method: each call of the archiver may fail before or after its effect, or take effect much
 * later. In the middle of its work, rows come and go, and a second archiver acts as another leader.
 */
class ArchiverModelTest {
  private static final int STEPS = 120;
  private static final List<String> TOPICS = List.of("brief", "long", "kept");

  @TempDir Path folder;

  private final List<Archiver.Task> late = new ArrayList<>();
  private ArchivedGroup group;
  private Random random;
  private Archiver rival;
  private boolean isInterfering;

  static LongStream seeds() {
    return LongStream.of(Seeds.series(1, Seeds.rounds(3, 200)));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void losesNoBodyAndLeavesNoOrphan(long seed) throws IOException {
    random = new Random(seed);
    try (var opened = new ArchivedGroup(folder)) {
      group = opened;
      group.createTopic("brief", Duration.ofMinutes(40).toMillis());
      group.createTopic("long", Duration.ofHours(4).toMillis());
      group.createTopic("kept", 0);
      rival = group.newArchiver(ArchivedGroup.OWN, group.newLog());
      group.interference = this::interfere;
      for (int step = 0; step < STEPS; step++) {
        step();
        assertEquals(List.of(), group.unreadable(), "step " + step);
        assertTrue(group.runs(Table.HELD).stream().noneMatch(this::isArchivedTimer));
      }

      group.interference = ArchivedGroup.Interference.NONE;
      while (!late.isEmpty()) {
        late.remove(0).run();
      }
      group.settle();
      assertEquals(List.of(), group.unreadable());
      assertTrue(
          group.runs(Table.RUNS).stream()
              .anyMatch(run -> group.messages.isArchived(run.logIndex())));
      assertEquals(List.of(), group.status().getDamagedList());

      group.view.topics().forEach(topic -> group.apply(TestCommands.deleteTopic(topic.name())));
      group.settle();
      assertEquals(Set.of(), group.namesInStore());
    }
  }

  private boolean isArchivedTimer(StoredRun run) {
    return run.source().isEmpty() && run.logIndex() < group.messages.list().endIndex();
  }

  private void step() throws IOException {
    for (int i = random.nextInt(6); i > 0; i--) {
      changeRows();
    }
    group.pass(Duration.ofMinutes(random.nextInt(8)));
    switch (random.nextInt(20)) {
      case 0 -> group.restart(ArchivedGroup.OWN);
      case 1 -> {
        var _ = group.bodies().distrust("a test counts the rows again");
      }
      case 2, 3, 4, 5 -> {
        if (!late.isEmpty()) {
          late.remove(random.nextInt(late.size())).run();
        }
      }
      default -> {}
    }
    group.round();
  }

  private void changeRows() {
    String topic = TOPICS.get(random.nextInt(TOPICS.size()));
    int queue = random.nextInt(2);
    var bounds = group.view.bounds(group.view.topic(topic).orElseThrow().id(), queue);
    long offset =
        bounds.firstOffset()
            + random.nextInt(1 + (int) (bounds.endOffset() - bounds.firstOffset()));
    switch (random.nextInt(16)) {
      case 0 -> group.sendDelayed(topic, queue, Duration.ofMinutes(1 + random.nextInt(60)));
      case 1, 2 -> {
        // The only row of the body is then in another queue.
        OptionalLong delay = random.nextBoolean() ? OptionalLong.empty() : OptionalLong.of(900_000);
        group.apply(TestCommands.sendBack("g", topic, queue, bounds.firstOffset(), 1, delay));
        group.purge(topic, queue, bounds.firstOffset() + 2);
      }
      case 3 ->
          group.apply(TestCommands.sendBack("g", topic, queue, offset, 1, OptionalLong.empty()));
      case 4 -> group.purge(topic, queue, bounds.firstOffset() + 1);
      default -> group.send(topic, queue, 50 + random.nextInt(900));
    }
  }

  private void interfere(String step, Archiver.Task effect) throws IOException {
    if (!isInterfering) {
      isInterfering = true;
      switch (random.nextInt(12)) {
        case 0, 1, 2 -> changeRows();
        case 3 -> rival.run();
        default -> {}
      }
      isInterfering = false;
    }
    int fate = random.nextInt(step.equals("lead") || step.equals("get") ? 120 : 20);
    if (fate == 0) {
      late.add(effect);
    } else if (fate != 1) {
      effect.run();
    }
    if (fate <= 2) {
      throw new IOException(step + " has failed");
    }
  }
}
