package io.keelmq.broker.serve.publish;

import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.serve.rpc.PortContext;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.route.TopicLayout;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * A broker's {@link BrokerProducer} for each broker group that it has a replica of. Thread-safe.
 */
public final class BrokerProducers {

  private final BrokerGroups groups;
  private final PortContext port;
  private final Supplier<String> newIds;
  private final Map<String, BrokerProducer> byGroup = new ConcurrentHashMap<>();

  /**
   * @param newIds names that no process has used
   */
  public BrokerProducers(BrokerGroups groups, PortContext port, Supplier<String> newIds) {
    this.groups = groups;
    this.port = port;
    this.newIds = newIds;
  }

  PortContext port() {
    return port;
  }

  /** A client id by which the state machine recognizes this broker's own repeats of a send. */
  String newClientId() {
    return "remoting/" + newIds.get();
  }

  /**
   * Lets a lane join the next batch for the broker group that has its queue.
   *
   * @return false if the lane has to make a call of its own
   */
  boolean offer(SendLanes.Lane lane, TopicLayout layout, int position) {
    int queue = head(layout, position);
    Optional<ServerContext> owner = owner(layout, queue).filter(groups::hosts);
    if (owner.isEmpty() || !takesBatches(owner.get().replica().state(), layout.topic(), queue)) {
      return false;
    }
    byGroup
        .computeIfAbsent(owner.get().group(), first -> new BrokerProducer(newIds))
        .add(owner.get(), lane, queue);
    return true;
  }

  /**
   * If this replica knows the queue, the leader does. So a leader that refuses a batch for its
   * queue has closed that queue, and also refuses a copy of the batch that arrives late.
   */
  private static boolean takesBatches(StateView replica, String topic, int queue) {
    return replica.allows(Feature.BROKER_PRODUCERS)
        && replica.caching().topic(topic).filter(known -> known.takes(queue)).isPresent();
  }

  /** The broker group that has the queue at a position, or else the one with the catalogue. */
  ServerContext ownerOrFirst(TopicLayout layout, int position) {
    return owner(layout, head(layout, position))
        .or(() -> groups.context(groups.first()))
        .orElseThrow();
  }

  private Optional<ServerContext> owner(TopicLayout layout, int queue) {
    return layout.groupOf(queue).flatMap(groups::context);
  }

  /** Returns a negative number while the queue moves. */
  private static int head(TopicLayout layout, int position) {
    return position >= 0 && position < layout.heads() ? layout.head(position).orElse(-1) : -1;
  }
}
