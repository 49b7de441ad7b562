package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static io.keelmq.broker.serve.offsets.Positions.committed;
import static io.keelmq.broker.state.testing.StateScript.batch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.ConvertConsumerGroupRequest;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.DeleteConsumerGroupRequest;
import io.keelmq.v1.DrainBrokerGroupRequest;
import io.keelmq.v1.ImportOffsetsRequest;
import io.keelmq.v1.ImportRetriesRequest;
import io.keelmq.v1.ListHeldRequest;
import io.keelmq.v1.Message;
import io.keelmq.v1.log.SendBack;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Offsets, locks, retries and conversions in two broker groups, called at a broker that leads
 * neither.
 */
class OffsetGroupsTest {
  private static final LockOwner OWNER = new LockOwner("app@1", "10.0.0.1");

  private TwoGroups groups;
  private OffsetCalls calls;

  @BeforeEach
  void start() throws Exception {
    groups = new TwoGroups();
    groups.createTopic("t", "g0", "g1");
    calls = new OffsetCalls(groups.cluster.context(2).groups());
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  private <T> T get(CompletableFuture<T> call) throws Exception {
    groups.cluster.runUntil(call::isDone);
    return call.get();
  }

  private int queueIn(String group) {
    return (group.equals("g0") ? groups.first : groups.second)
        .state()
        .topic("t")
        .orElseThrow()
        .ownQueues()
        .get(0);
  }

  private void commit(int queue, long offset) throws Exception {
    get(calls.commit("g", "t", List.of(TestCommands.commit(queue, offset, Commands.ANY_EPOCH))));
  }

  private void convert(ConsumerGroupKind kind, boolean force) {
    var request = ConvertConsumerGroupRequest.newBuilder().setForce(force);
    request.getConsumerGroupBuilder().setConsumerGroup("g").setKind(kind);
    groups.admin().convertConsumerGroup(request.build());
  }

  @Test
  void aLateRepeatOfAConversionDoesNotUndoTheNextOne() throws Exception {
    commit(queueIn("g1"), 0);
    var toLease = ConvertConsumerGroupRequest.newBuilder().setForce(true);
    toLease.getOriginBuilder().setId(1);
    toLease.getConsumerGroupBuilder().setConsumerGroup("g").setKind(ConsumerGroupKind.LEASE);
    groups.admin().convertConsumerGroup(toLease.build());
    convert(ConsumerGroupKind.OFFSET, true);

    groups.admin().convertConsumerGroup(toLease.build());

    assertEquals(OptionalLong.of(0), committed(get(calls.position("g", "t", queueIn("g1")))));
  }

  @Test
  void keepsARetryInTheBrokerGroupOfItsMessageUntilTheGroupIsDeleted() throws Exception {
    var batch = ApiCluster.run("t", queueIn("g1"), "a", "b", "c").getRecords();
    groups.second.apply(
        batch("p", 1, TestCommands.run("t", queueIn("g1"), 3, 0, batch.size(), List.of()))
            .command(),
        batch.asReadOnlyByteBuffer());
    assertEquals(OptionalLong.of(0), committed(get(calls.position("g", "%RETRY%g", 1))));

    get(
        calls.sendBack(
            SendBack.newBuilder()
                .setConsumerGroup("g")
                .setTopic("t")
                .setQueue(queueIn("g1"))
                .setOffset(1)
                .setReconsumeTimes(1)
                .setDelayMillis(60_000)
                .build()));

    var listed =
        groups
            .admin("g1")
            .listHeld(ListHeldRequest.newBuilder().setTopic("%RETRY%g").build())
            .getMessages(0);
    var records = listed.getRecords().newInput();
    assertEquals("b", Message.parseDelimitedFrom(records).getBody().toStringUtf8());
    assertEquals(List.of(1, 0), List.of(listed.getQueue(), records.available()));
    refused(Code.PRECONDITION_FAILED, () -> convert(ConsumerGroupKind.LEASE, false));
    var sameName = CreateTopicRequest.newBuilder();
    sameName.getTopicBuilder().setTopic("%RETRY%g");
    groups.cluster.runUntil(() -> groups.cluster.context(0).groups().topic("%RETRY%g").isPresent());
    refused(Code.TOPIC_EXISTS, () -> groups.admin().createTopic(sameName.build()));
    groups
        .admin()
        .deleteConsumerGroup(DeleteConsumerGroupRequest.newBuilder().setConsumerGroup("g").build());
    groups.cluster.runUntil(() -> groups.second.state().topic("%RETRY%g").isEmpty());
  }

  @Test
  void locksAQueueThatReplacedAnotherWhenThatIsCommitted() throws Exception {
    int earlier = queueIn("g1");
    groups.send("g1", "t", "m");
    commit(earlier, 0);
    groups
        .admin()
        .drainBrokerGroup(DrainBrokerGroupRequest.newBuilder().setBrokerGroup("g1").build());
    groups.cluster.runUntil(
        () -> calls.groups().topic("t").orElseThrow().openAfter(earlier).isPresent());
    int later = calls.groups().topic("t").orElseThrow().openAfter(earlier).getAsInt();

    assertEquals(Set.of(earlier), get(calls.lock("g", "t", OWNER, List.of(earlier, later))));
    commit(earlier, 1);
    assertEquals(Set.of(later), get(calls.lock("g", "t", OWNER, List.of(later))));
    groups.second.elect(-1);
    assertEquals(Set.of(later), get(calls.lock("g", "t", OWNER, List.of(later))));
    get(calls.unlock("g", "t", OWNER, List.of(later)));
    assertEquals(Set.of(), get(calls.lock("g", "t", OWNER, List.of(later))));
  }

  @Test
  void anUnusedLeaseGroupTakesKindOffsetInAllBrokerGroups() throws Exception {
    for (String home : List.of("g0", "g1")) {
      String name = "first-used-in-" + home;
      groups.createConsumerGroup(name, true);

      get(
          calls.commit(
              name, "t", List.of(TestCommands.commit(queueIn(home), 0, Commands.ANY_EPOCH))));

      assertEquals(
          ConsumptionKind.OFFSET, groups.first.state().consumerGroup(name).orElseThrow().kind());
      // This call returns when the other group has copied the catalogue.
      groups.createConsumerGroup("after-" + home, false);
      assertEquals(
          ConsumptionKind.OFFSET, groups.second.state().consumerGroup(name).orElseThrow().kind());
    }
  }

  @Test
  void aLockOfTheRetryQueueDoesNotTakeAGroupThatUsesLeasesElsewhere() throws Exception {
    groups.createTopic("only-there", "g1");
    groups.createConsumerGroup("g", true);
    groups.consume("g1", "g", "only-there");

    var conflict =
        assertThrows(
            ExecutionException.class, () -> get(calls.lock("g", "%RETRY%g", OWNER, List.of(0))));

    assertEquals(
        Code.CONSUMER_GROUP_KIND_CONFLICT, StatusDetails.fromThrowable(conflict).getCode());
    assertEquals(
        ConsumptionKind.LEASE, groups.first.state().consumerGroup("g").orElseThrow().kind());
  }

  @Test
  void convertsInAllBrokerGroupsWithoutSkippingAMessage() throws Exception {
    List.of("a", "b").forEach(id -> groups.send("g1", "t", id));
    groups.send("g0", "t", "c");
    commit(queueIn("g1"), 1);
    assertFalse(get(calls.position("g", "t", queueIn("g0"))).hasCommittedOffset());

    convert(ConsumerGroupKind.LEASE, false);
    convert(ConsumerGroupKind.LEASE, false);

    TestConsumer member = groups.consume("g1", "g", "t");
    var held = member.delivery();
    assertEquals(1, held.getOffsets(0).getFirst());
    var conflict = assertThrows(ExecutionException.class, () -> commit(queueIn("g0"), 1));
    assertEquals(
        Code.CONSUMER_GROUP_KIND_CONFLICT, StatusDetails.fromThrowable(conflict).getCode());
    refused(Code.PRECONDITION_FAILED, () -> convert(ConsumerGroupKind.OFFSET, false));

    convert(ConsumerGroupKind.OFFSET, true);

    assertEquals(List.of(held.getLease()), member.response().getLost().getLeasesList());
    assertEquals(Code.CONSUMER_GROUP_KIND_CONFLICT, member.error().getCode());
    assertEquals(OptionalLong.of(0), committed(get(calls.position("g", "t", queueIn("g0")))));
    assertEquals(OptionalLong.of(1), committed(get(calls.position("g", "t", queueIn("g1")))));
  }

  private boolean hasBegunAtImport(String home, long offset) {
    var request = ImportOffsetsRequest.newBuilder().setConsumerGroup("g").setTopic("t");
    request.addOffsetsBuilder().setQueue(queueIn(home)).setOffset(offset);
    return groups.admin(home).importOffsets(request.build()).getBegun();
  }

  /** Each queue has the messages a, b and c, and the group has passed the first two. */
  private void importGroup() {
    groups.createConsumerGroup("g", true);
    for (String home : List.of("g0", "g1")) {
      List.of("a", "b", "c").forEach(id -> groups.send(home, "t", home + id));
      assertFalse(hasBegunAtImport(home, 2));
    }
  }

  @Test
  void anImportedGroupTakesKindOffsetInAllBrokerGroups() throws Exception {
    importGroup();
    assertEquals(OptionalLong.of(2), committed(get(calls.position("g", "t", queueIn("g1")))));
    assertFalse(hasBegunAtImport("g1", 2));

    for (String home : List.of("g1", "g0")) {
      assertEquals(
          OptionalLong.of(2), committed(get(calls.position("g", "t", queueIn(home), true))));
      assertTrue(hasBegunAtImport(home, 3));
      assertEquals(
          ConsumptionKind.OFFSET, groups.first.state().consumerGroup("g").orElseThrow().kind());
    }
  }

  @Test
  void anImportedLeaseGroupBeginsInAllBrokerGroups() {
    importGroup();

    TestConsumer member = groups.consume("g1", "g", "t");

    assertEquals(List.of("g1c"), TestConsumer.bodies(member.delivery()));
    assertTrue(hasBegunAtImport("g0", 3));
    assertEquals(List.of("g0c"), TestConsumer.bodies(groups.consume("g0", "g", "t").delivery()));

    var request =
        ImportRetriesRequest.newBuilder()
            .setConsumerGroup("g")
            .setTopic("t")
            .setQueue(queueIn("g1"));
    request.addRetriesBuilder().setOffset(1).setFailedAttempts(3);
    groups.admin("g1").importRetries(request.build());
    groups.second.apply(TestCommands.advanceTime());
    var retry = member.delivery();
    assertEquals("[g1b] 4", TestConsumer.bodies(retry) + " " + retry.getAttempt());
    request.getRetriesBuilder(0).setOffset(3);
    refused(Code.OFFSET_OUT_OF_RANGE, () -> groups.admin("g1").importRetries(request.build()));
  }

  @Test
  void anImportedGroupSkipsNothingWhenItsQueueMovesBeforeTheFirstConsumer() {
    groups.createTopic("moves", "g0");
    groups.createConsumerGroup("g", true);
    List.of("a", "b").forEach(id -> groups.send("g0", "moves", id));
    groups.first.apply(
        TestCommands.importOffsets("g", "moves", List.of(TestCommands.queueOffset(0, 1))));

    groups
        .admin()
        .alterTopic(AlterTopicRequest.newBuilder().setTopic("moves").addGroups("g1").build());
    groups.cluster.runUntil(
        () -> groups.second.state().topic("moves").filter(topic -> topic.takes(1)).isPresent());
    groups.send("g1", "moves", "c");
    groups.passTime();

    assertFalse(TwoGroups.isSubscribed(groups.second, "g", "moves"));
    assertEquals(List.of("c"), TestConsumer.bodies(groups.consume("g1", "g", "moves").delivery()));
    assertEquals(List.of("b"), TestConsumer.bodies(groups.consume("g0", "g", "moves").delivery()));
  }

  @Test
  void anImportedGroupNeedsAllOfAQueueThatAnotherBrokerGroupAdds() throws Exception {
    groups.createTopic("grows", "g0");
    groups.createConsumerGroup("g", true);
    groups
        .admin("g0")
        .importOffsets(
            ImportOffsetsRequest.newBuilder().setConsumerGroup("g").setTopic("grows").build());

    groups
        .admin()
        .alterTopic(
            AlterTopicRequest.newBuilder()
                .setTopic("grows")
                .setQueues(2)
                .addAllGroups(List.of("g0", "g1"))
                .build());
    groups.cluster.runUntil(
        () -> groups.second.state().topic("grows").filter(topic -> topic.takes(1)).isPresent());
    groups.send("g1", "grows", "m");

    assertEquals(OptionalLong.of(0), committed(get(calls.position("g", "grows", 1))));
    assertFalse(TwoGroups.isSubscribed(groups.second, "g", "grows"));
    assertTrue(
        NeededMessages.use(groups.second.state()).stream()
            .anyMatch(use -> !use.getConsumedOrDefault("g", true)));
  }
}
