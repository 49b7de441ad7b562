package io.keelmq.broker.serve.catalogue;

import static io.keelmq.broker.serve.catalogue.TwoGroups.refused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.Code;
import io.keelmq.v1.SetLimitRequest;
import org.junit.jupiter.api.Test;

class SharedLimitsTest {

  @Test
  void aLimitHoldsInAllBrokerGroupsWhenTheCallReturns() {
    try (var groups = new TwoGroups()) {
      groups.createTopic("a", "g1");

      set(groups, "topics", 1);

      assertEquals(1, groups.second.state().limit(Capacity.TOPICS));
      String text = refused(Code.PRECONDITION_FAILED, () -> groups.createTopic("b", "g1"));
      assertTrue(text.startsWith("limit topics (1) is reached"), text);
      set(groups, "topics", 2);
      groups.createTopic("b", "g1");
    }
  }

  @Test
  void aBrokerGroupThatWasAwayCopiesMoreThanALoweredLimitAllows() {
    try (var groups = new TwoGroups()) {
      groups.second.elect(-1);
      groups.first.apply(TestCommands.createConsumerGroup("a", ConsumptionKind.LEASE));
      groups.first.apply(TestCommands.createConsumerGroup("b", ConsumptionKind.LEASE));
      set(groups, "consumer-groups", 1);

      groups.second.elect(2);

      groups.cluster.runUntil(() -> groups.second.state().consumerGroups().size() == 2);
      assertTrue(groups.second.state().refusesNewGroup("c").isPresent());
    }
  }

  private static void set(TwoGroups groups, String name, long value) {
    groups.admin().setLimit(SetLimitRequest.newBuilder().setName(name).setValue(value).build());
  }
}
