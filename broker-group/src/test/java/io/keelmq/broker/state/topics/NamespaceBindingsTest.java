package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NamespaceBindingsTest {
  private final StateScript script = new StateScript().raised();

  @BeforeEach
  void createOrders() {
    script.topic("orders", 1);
  }

  @Test
  void refusesTheTopicOfABoundNamespaceUntilItIsReleased() {
    expect(Reply.Done.class, bind("ns"));

    Reply.Rejected refusal = expect(Reply.Rejected.class, create("ns%orders"));

    assertEquals(Rejection.NAMESPACE_BOUND, refusal.reason());
    assertTrue(refusal.toString().contains("keelmq topic release orders --namespace ns"));
    script.topic("other%orders", 1);
    release("ns");
    script.topic("ns%orders", 1);
    expectRejected(Rejection.TOPIC_EXISTS, bind("ns"));
  }

  @Test
  void findsTheBindingWhereverTheNameIsDivided() {
    script.topic("eu%orders", 1);
    expect(Reply.Done.class, bind("a%eu"));
    expect(Reply.Done.class, script.apply(TestCommands.bindNamespace("eu%orders", "b", true)));

    expectRejected(Rejection.NAMESPACE_BOUND, create("a%eu%orders"));
    expectRejected(Rejection.NAMESPACE_BOUND, create("b%eu%orders"));
  }

  @Test
  void theClientsOfADeletedTopicDoNotFallBackUntilTheyAreReleased() {
    script.topic("ns%orders", 1);
    delete("ns%orders");
    expectRejected(Rejection.TOPIC_NOT_FOUND, bind("ns"));

    script.topic("ns%orders", 1);
    delete("ns%orders");
    release("ns");

    expect(Reply.Done.class, bind("ns"));
  }

  @Test
  void theRowsEndWithTheirTopic() {
    long topicId = script.view.topic("orders").orElseThrow().id();
    bind("ns");

    delete("orders");
    script.apply(TestCommands.advanceTime());

    script.topic("ns%orders", 1);
    byte[] rows = Keys.queues(topicId);
    assertEquals(List.of(), script.tables.range(Table.CATALOG, rows, Keys.after(rows), 1));
  }

  @Test
  void bothKindsOfRowsHaveALimit() {
    for (int number = 0; number < NamespaceBindings.MAX_NAMESPACES; number++) {
      expect(Reply.Done.class, bind("b" + number));
    }
    expectRejected(Rejection.LIMIT_REACHED, bind("more"));
    release("b0");

    for (int number = 0; number <= NamespaceBindings.MAX_NAMESPACES; number++) {
      script.topic("d" + number + "%orders", 1);
      delete("d" + number + "%orders");
    }

    expectRejected(Rejection.TOPIC_NOT_FOUND, bind("d1"));
    expect(Reply.Done.class, bind("d0"));
  }

  @Test
  void refusesBadNames() {
    expectRejected(Rejection.INVALID, bind(""));
    expectRejected(Rejection.INVALID, bind("n s"));
    expectRejected(
        Rejection.TOPIC_NOT_FOUND, script.apply(TestCommands.bindNamespace("none", "ns", true)));
  }

  @Test
  void recordsNothingBelowItsLevel() {
    var old = new StateScript().raisedTo(6);
    old.topic("orders", 1);
    old.topic("ns%orders", 1);
    old.apply(TestCommands.deleteTopic("ns%orders"));
    var bind = TestCommands.bindNamespace("orders", "ns", true);

    expectRejected(Rejection.FEATURE_LEVEL, old.apply(bind));
    old.apply(TestCommands.raiseLevel(7, "test"));
    expect(Reply.Done.class, old.apply(bind));
  }

  private Reply bind(String namespace) {
    return script.apply(TestCommands.bindNamespace("orders", namespace, true));
  }

  private void release(String namespace) {
    expect(Reply.Done.class, script.apply(TestCommands.bindNamespace("orders", namespace, false)));
  }

  private Reply create(String topic) {
    return script.apply(TestCommands.createTopic(topic, TopicType.NORMAL, 1, 0));
  }

  private void delete(String topic) {
    expect(Reply.Done.class, script.apply(TestCommands.deleteTopic(topic)));
  }
}
