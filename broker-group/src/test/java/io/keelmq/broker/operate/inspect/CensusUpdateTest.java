package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.Replica;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.LiteScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.ActivityPosition;
import io.keelmq.v1.PreviewTopicChangeRequest;
import io.keelmq.v1.TopicActivity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CensusUpdateTest {

  private final StateScript script = new StateScript().raised();
  private final Replica replica = new RowsOnly(script.view);
  private final Census census = newCensus();
  private long sequence;

  @Test
  void anUpdateReadsAsManyRowsBesideManyTopicsAsBesideFew() {
    subscribe(0, 3);
    census.update();
    send("t0");
    int few = reads(census::update);
    subscribe(3, 100);
    census.update();
    send("t1");

    assertEquals(few, reads(census::update));
    assertEquals(0, reads(census::update));
    assertEquals(2, census.lag());
  }

  @Test
  void aBoundGroupHasALagBeforeItsFirstConsumer() throws Exception {
    LiteBinding binding = LiteBinding.to(LiteScript.TOPIC);
    script.apply(LiteScript.createGroup("early", binding, 2));
    census.update();
    script.apply(LiteScript.createTopic(0, 0));
    census.update();
    script.apply(LiteScript.createGroup("late", binding, 2));
    census.update();

    new LiteScript(script, "early").send("a", "b", "a");
    census.update();

    assertEquals(2 * 3, census.lag());
    var delete =
        PreviewTopicChangeRequest.newBuilder().setTopic(LiteScript.TOPIC).setDelete(true).build();
    assertEquals(
        Map.of("early", 3L, "late", 3L),
        ChangePreviews.of(script.view, delete, script.nowMillis(), () -> false).getUnconsumedMap());
  }

  @Test
  void anImportedGroupHasALagBeforeItsFirstConsumer() {
    script.topic("t", 1);
    script.apply(StateScript.batch("old", 1, StateScript.run("t", 0, 10)));
    script.apply(TestCommands.createConsumerGroup("g", ConsumptionKind.LEASE));
    census.update();

    script.apply(TestCommands.importOffsets("g", "t", List.of(TestCommands.queueOffset(0, 7))));
    census.update();
    assertEquals(3, census.lag());

    script.apply(
        TestCommands.importRetries("g", "t", 0, List.of(TestCommands.importedRetry(5, 1, 0, 0))));
    census.update();
    assertEquals(4, census.lag());

    script.apply(StateScript.batch("new", 1, StateScript.run("t", 0, 2)));
    census.update();
    assertEquals(6, census.lag());

    script.apply(TestCommands.endSubscription("g", "t"));
    census.update();
    assertEquals(Map.of(), census.pairs());
  }

  @Test
  void theIndexOfKeysReadsOnlyTopicsThatChanged(@TempDir Path folder) throws Exception {
    subscribe(0, 100);
    var index = new KeyIndex(replica, new BlockFolder(folder, () -> "test"));
    assertEquals(100, steps(index));

    send("t7");

    assertEquals(1, steps(index));
  }

  @Test
  void theIndexOfKeysContinuesAtItsStoredPosition(@TempDir Path folder) throws Exception {
    script.topic("t", 1);
    String queue = script.view.topic("t").orElseThrow().id() + "-0";
    var files = new BlockFolder(folder, () -> "test");
    var filter = new byte[4_096];
    for (long block = 0; block < 35; block++) {
      script.apply(
          StateScript.batch("p" + block, 1, StateScript.run("t", 0, KeyIndex.BLOCK_MESSAGES)));
      files.write(queue + "-0", block * (BlockFolder.HEADER_BYTES + filter.length), filter);
    }
    var index = new KeyIndex(replica, files);
    int all = steps(index);
    index.sweep();

    assertEquals(all - 32, steps(new KeyIndex(replica, files)));
    assertArrayEquals(new byte[] {0, 0, 0, 0, 0, 0, 0, 32}, files.read(queue, 0).orElseThrow());

    script.apply(TestCommands.deleteTopic("t"));
    index.sweep();
    assertEquals(List.of(), files.names());
  }

  @Test
  void theFlowHasWhatWasStoredAndConsumedSinceTheLastOne() {
    subscribe(0, 2);
    census.update();
    census.takeFlow();

    send("t0");
    census.update();
    send("t0");
    commit("g0", "t0", 1);
    census.update();

    Census.Flow flow = census.takeFlow();
    assertEquals(List.of(2L), List.copyOf(flow.stored().values()));
    assertEquals(List.of(1L), List.copyOf(flow.consumed().values()));
    assertEquals(Census.Flow.NONE, census.takeFlow());
  }

  @Test
  void pagesHaveEveryRowOnce() {
    subscribe(0, 7);
    IntStream.range(1, 7).forEach(i -> commit("g0", "t" + i, 0));
    census.update();
    var topics = new ArrayList<Long>();
    var groups = new ArrayList<Long>();
    var pairs = new ArrayList<Census.Pair>();

    for (var at = Optional.of(ActivityPosition.getDefaultInstance()); at.isPresent(); ) {
      CensusPart page = CensusPart.page(census, at.get(), 3);
      assertTrue(page.pairs().size() <= 3);
      topics.addAll(page.topics().keySet());
      groups.addAll(page.groups().keySet());
      pairs.addAll(page.pairs().keySet());
      at = page.next();
    }

    assertEquals(13, pairs.size());
    assertEquals(List.copyOf(census.pairs().keySet()), pairs);
    assertEquals(List.copyOf(census.topics().keySet()), topics);
    assertEquals(List.copyOf(census.groups().keySet()), groups);
  }

  /**
   * Goal: no change is missed. Method: random commands, valid or not, and a new count after each.
   */
  @Test
  void equalsANewCountAfterEveryCommand() {
    Random random = Seeds.random(1);
    var leases = new LeaseScript(script, false, 2);
    for (int step = 0; step < 800; step++) {
      script.at(step * 1_000L);
      anyCommand(random, leases);
      if (random.nextInt(50) == 0) {
        script.view.changes().everythingChanges();
        script.view.changes().committed();
      }
      census.update();

      Census whole = newCensus();
      whole.update();
      assertEquals(whole.pairs(), census.pairs());
      assertEquals(whole.groups(), census.groups());
      assertEquals(withoutSizes(whole), withoutSizes(census));
      assertEquals(whole.lag(), census.lag());
    }
  }

  private void anyCommand(Random random, LeaseScript leases) {
    String topic = "t" + random.nextInt(2);
    String group = "g" + random.nextInt(2);
    switch (random.nextInt(24)) {
      case 0, 1, 2 -> script.apply(TestCommands.createTopic(topic, TopicType.MIXED, 2, 60_000));
      case 3 ->
          script.apply(
              random.nextBoolean()
                  ? TestCommands.deleteTopic(topic)
                  : TestCommands.deleteConsumerGroup(group));
      case 4 -> script.apply(TestCommands.endSubscription(group, topic));
      case 5 -> script.apply(TestCommands.pauseConsumerGroup(group, random.nextBoolean()));
      case 6, 7, 8 -> commit(group, topic, random.nextInt(3));
      case 9, 10, 11 ->
          script.apply(
              TestCommands.sendBack(
                  group, topic, 0, random.nextInt(2), random.nextInt(9), OptionalLong.of(10_000)));
      case 12 -> commit(group, "%RETRY%" + group, random.nextInt(3));
      case 13 ->
          script.apply(
              StateScript.batch(
                  "p" + ++sequence,
                  1,
                  StateScript.held(topic, 0, 0, Placing.at(script.nowMillis() + 5_000))));
      case 14, 15 -> leases.advanceTime();
      case 16 -> leases.sendPlain(2);
      case 17 -> {
        if (leases.cursor().nextOffset() < leases.end()) {
          leases.grantTo(leases.end());
        }
      }
      default -> send(topic);
    }
  }

  /** Sizes may be estimates, which depend on earlier counts. */
  private static List<TopicActivity> withoutSizes(Census census) {
    return census.topics().values().stream()
        .map(topic ->
            topic.activity().toBuilder()
                .clearBytes()
                .clearBytesEstimated()
                .clearQueueBytes()
                .build())
        .toList();
  }

  private Census newCensus() {
    return new Census(replica, (pair, count) -> {});
  }

  private void subscribe(int from, int to) {
    for (int i = from; i < to; i++) {
      script.topic("t" + i, 2);
      commit("g" + i, "t" + i, 0);
    }
  }

  private void commit(String group, String topic, long offset) {
    script.apply(
        TestCommands.setOffsets(
            group, topic, List.of(TestCommands.commit(0, offset, Commands.ANY_EPOCH))));
  }

  private void send(String topic) {
    script.apply(StateScript.batch("p" + ++sequence, 1, StateScript.run(topic, 0, 1)));
  }

  private int reads(Runnable work) {
    int before = script.tables.reads();
    work.run();
    return script.tables.reads() - before;
  }

  private static int steps(KeyIndex index) throws Exception {
    int steps = 1;
    while (index.advance()) {
      steps++;
    }
    return steps;
  }
}
