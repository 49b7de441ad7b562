package io.keelmq.broker.operate.remoting;

import io.keelmq.broker.serve.read.ChainBounds;
import io.keelmq.broker.serve.read.StoreTime;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.route.QueueChain;
import io.keelmq.v1.LocateRequest;
import io.keelmq.v1.LocateResponse;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Looks up when messages were stored, for one request. Tools take 0 for an unknown time. Each
 * lookup reads a queue, so the later rows of a very large table get 0. For one thread.
 */
final class StoreTimes {
  /** Tools wait 5 s for an answer. */
  private static final long LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final RemotingContext context;
  private final long deadlineNanos;

  StoreTimes(RemotingContext context) {
    this.context = context;
    this.deadlineNanos = context.port().now() + LOOKUP_NANOS;
  }

  /** Has the times of a queue's oldest and newest message. */
  LocateResponse ends(String topic, QueueChain chain) {
    var request = LocateRequest.newBuilder().setTopic(topic).build();
    return ToolCluster.await(ChainBounds.locate(chain, request, queue -> home(topic, queue)));
  }

  /** The store time of the message at an offset; 0 if there is none. */
  long at(String topic, QueueChain chain, long offset) {
    QueueChain.Link link = chain.at(offset);
    Optional<ServerContext> group = home(topic, link.queue());
    if (offset < 0 || group.isEmpty()) {
      return 0;
    }
    return ToolCluster.await(StoreTime.at(group.get(), topic, link.queue(), offset - link.start()));
  }

  private Optional<ServerContext> home(String topic, int queue) {
    return context.port().now() - deadlineNanos > 0
        ? Optional.empty()
        : context.groups().topic(topic).flatMap(layout -> context.groupOf(layout, queue));
  }
}
