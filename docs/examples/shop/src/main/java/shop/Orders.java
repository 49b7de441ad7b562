package shop;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.spring.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionState;
import org.springframework.context.annotation.Profile;
import org.springframework.messaging.Message;

/** Stands for the database. A half message has an order's id and the state that it commits. */
@Profile("shop")
@RocketMQTransactionListener
class Orders implements RocketMQLocalTransactionListener {
  enum State {
    UNPAID,
    PAID,
    CANCELLED
  }

  private final Map<String, State> states = new ConcurrentHashMap<>();

  /** The transaction that made each state. A repeated attempt finds another one, and rolls back. */
  private final Map<String, String> transactions = new ConcurrentHashMap<>();

  boolean is(String order, State state) {
    return states.get(order) == state;
  }

  synchronized boolean cancel(String order) {
    return states.replace(order, State.UNPAID, State.CANCELLED);
  }

  @Override
  public synchronized RocketMQLocalTransactionState executeLocalTransaction(
      Message half, Object unused) {
    String order = header(half, "order");
    State next = State.valueOf(header(half, "state"));
    if (!states.containsKey(order) || (is(order, State.UNPAID) && next == State.PAID)) {
      states.put(order, next);
      transactions.put(order, header(half, "transaction"));
    }
    return checkLocalTransaction(half);
  }

  /** A timeout whose commit was lost is rolled back if the order has been paid meanwhile. */
  @Override
  public synchronized RocketMQLocalTransactionState checkLocalTransaction(Message half) {
    return header(half, "transaction").equals(transactions.get(header(half, "order")))
        ? RocketMQLocalTransactionState.COMMIT
        : RocketMQLocalTransactionState.ROLLBACK;
  }

  private static String header(Message<?> message, String name) {
    return message.getHeaders().get(name, String.class);
  }
}
