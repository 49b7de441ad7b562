package io.keelmq.broker.serve.catalogue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.util.concurrent.UncheckedExecutionException;
import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.DeleteConsumerGroupRequest;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Consumer groups that begin in the second broker group, with a topic that only it has. */
class ConsumerGroupRegistrationTest {

  private final TwoGroups groups = new TwoGroups();

  @BeforeEach
  void start() {
    groups.createTopic("t", "g1");
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  @Test
  void aGroupThatItsFirstCommitCreatedCanBeDeleted() {
    commit("readers");
    awaitInCatalogue("readers");

    groups
        .admin()
        .deleteConsumerGroup(
            DeleteConsumerGroupRequest.newBuilder().setConsumerGroup("readers").build());

    assertEquals(Optional.empty(), groups.second.state().consumerGroup("readers"));
  }

  @Test
  void registersWhatBeganWhileTheFirstGroupWasAway() {
    groups.first.elect(-1);
    for (int i = 0; i < 2 * ConsumerGroupRegistration.PAGE; i++) {
      commit("readers-" + i);
    }
    groups.consume("g1", "workers", "t").cancel();
    groups.second.elect(2);

    groups.first.elect(0);

    assertEquals(ConsumptionKind.LEASE, awaitInCatalogue("workers").kind());
    assertEquals(
        2 * ConsumerGroupRegistration.PAGE + 1, groups.first.state().consumerGroups().size());
    assertEquals(1, groups.second.state().progress("readers-0").size());
  }

  @Test
  void leavesOutAGroupWhoseDeletionIsNotCopiedYet() {
    groups.createConsumerGroup("deleted", false);
    commit("readers");
    groups.first.apply(TestCommands.deleteConsumerGroup("deleted"));

    register();

    assertEquals(
        List.of("readers"),
        groups.first.state().consumerGroups().stream().map(ConsumerGroup::name).toList());
  }

  @Test
  void refusesACallerThatIsTooFarBehindToCheckTheDeletions() {
    groups.createConsumerGroup("deleted", false);
    for (int i = 0; i < CatalogueService.MAX_CHANGES; i++) {
      groups.first.apply(TestCommands.createConsumerGroup("other-" + i, ConsumptionKind.LEASE));
    }
    groups.first.apply(TestCommands.deleteConsumerGroup("deleted"));

    assertThrows(UncheckedExecutionException.class, this::register);

    assertEquals(Optional.empty(), groups.first.state().consumerGroup("deleted"));
  }

  @Test
  void waitsForRoomInTheCatalogueWithoutFillingItsLog() {
    commit("a");
    commit("b");
    groups.first.apply(
        TestCommands.setLimits(
            List.of(TestCommands.limitValue(Capacity.CONSUMER_GROUPS.label(), 1))));
    awaitInCatalogue("a");
    long index = groups.first.state().applied().index();

    groups.cluster.advance(Duration.ofSeconds(10));

    assertEquals(index, groups.first.state().applied().index());
    assertEquals(Optional.empty(), groups.first.state().consumerGroup("b"));
    groups.first.apply(TestCommands.deleteConsumerGroup("a"));
    assertEquals(ConsumptionKind.OFFSET, awaitInCatalogue("b").kind());
  }

  @Test
  void aFullCopyKeepsAnUnregisteredGroupThatHasOffsets() {
    groups.createConsumerGroup("unused", false);
    commit("readers");
    var copy = new FullCopy();
    copy.begin();

    List<String> deleted =
        copy.end(groups.second.state(), 1).stream()
            .filter(LogCommand::hasDeleteConsumerGroup)
            .map(command -> command.getDeleteConsumerGroup().getConsumerGroup())
            .toList();

    assertEquals(List.of("unused"), deleted);
  }

  private void commit(String group) {
    var request = CommitOffsetsRequest.newBuilder().setConsumerGroup(group).setTopic("t");
    request.addOffsetsBuilder().setQueue(0).setOffset(0);
    groups.admin("g1").commitOffsets(request.build());
  }

  /** Runs the first round of a new leader. */
  private void register() {
    var leader = groups.cluster.server(1).groups().context("g1").orElseThrow();
    groups.cluster.await(
        new ConsumerGroupRegistration(leader).round(groups.second.state().catalogueVersion()));
  }

  private ConsumerGroup awaitInCatalogue(String name) {
    groups.cluster.runUntil(() -> groups.first.state().consumerGroup(name).isPresent());
    return groups.first.state().consumerGroup(name).orElseThrow();
  }
}
