package io.keelmq.client.cli;

import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.GroupFilter;
import io.keelmq.v1.GroupMember;
import io.keelmq.v1.ListConsumersResponse;
import io.keelmq.v1.MissedMessages;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.StreamsGrpc;

/** Answers for two consumer groups in the middle of their work, with a value in every field. */
public final class BusyConsumerGroups {

  private BusyConsumerGroups() {}

  public static void plantIn(BrokerProxy proxy) {
    proxy.answer(
        AdminGrpc.getDescribeConsumerGroupMethod(),
        request -> describe(request.getConsumerGroup()).toBuilder().clearMembers().build());
    proxy.answer(
        StreamsGrpc.getListConsumersMethod(),
        request ->
            ListConsumersResponse.newBuilder()
                .addAllMembers(describe(request.getConsumerGroup()).getMembersList())
                .build());
  }

  /** The group "shipping" has leases and members. Any other one has offsets. */
  private static ConsumerGroupDescription describe(String consumerGroup) {
    var progress =
        QueueProgress.newBuilder()
            .setTopic("orders")
            .setCommittedOffset(3)
            .setEndOffset(10)
            .setEpoch(1);
    var description = ConsumerGroupDescription.newBuilder();
    boolean isLease = consumerGroup.equals("shipping");
    if (isLease) {
      description.setConsumerGroup(leaseGroup(consumerGroup));
      progress.setCursorOffset(8).setLeased(2).setReady(1).setBlocked(1);
      progress.setWaiting(3).setSkipped(5);
      description.addFilters(
          GroupFilter.newBuilder().setTopic("orders").setExpression("paid").setWaiting(3));
      description.addFilters(
          GroupFilter.newBuilder()
              .setTopic("orders")
              .setExpression("price > 9")
              .setSql(true)
              .setLeftMillis(1_790_000_000_123L));
      description.addMembers(
          GroupMember.newBuilder().setTopic("orders").setClientId("c1").setFilter("paid"));
      description.addMembers(
          GroupMember.newBuilder().setTopic("orders").setClientId("c2").setFilter("sent"));
    } else {
      description.setConsumerGroup(offsetGroup(consumerGroup));
      description.putMissed(
          "orders",
          MissedMessages.newBuilder()
              .setRetention(3)
              .setReset(2)
              .setLastLossMillis(1_790_000_000_123L)
              .build());
    }
    return description
        .addQueues(progress.setLag(isLease ? 9 : 7))
        .addQueues(
            progress.clone().setTopic("other").setQueue(1).setEndOffset(9).setLag(isLease ? 8 : 6))
        .build();
  }

  private static ConsumerGroup offsetGroup(String name) {
    return ConsumerGroup.newBuilder()
        .setConsumerGroup(name)
        .setKind(ConsumerGroupKind.OFFSET)
        .build();
  }

  private static ConsumerGroup leaseGroup(String name) {
    return ConsumerGroup.newBuilder()
        .setConsumerGroup(name)
        .setKind(ConsumerGroupKind.LEASE)
        .setFifo(true)
        .setMaxAttempts(17)
        .setFilterKeepMillis(600_000)
        .build();
  }
}
