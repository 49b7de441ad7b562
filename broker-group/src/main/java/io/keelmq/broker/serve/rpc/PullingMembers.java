package io.keelmq.broker.serve.rpc;

import io.keelmq.v1.Backlog;
import io.keelmq.v1.GroupMember;
import io.keelmq.v1.Problem;
import java.util.List;

/**
 * The members of consumer groups that pull by offset, over RocketMQ's Remoting protocol. Only the
 * leader of the first broker group knows them; elsewhere the lists are empty. Thread-safe.
 */
public interface PullingMembers {

  /** For a port without that protocol. */
  PullingMembers NONE =
      new PullingMembers() {
        @Override
        public void whenKnown(Runnable task) {
          task.run();
        }

        @Override
        public List<GroupMember> of(String consumerGroup) {
          return List.of();
        }

        @Override
        public List<String> withOwnOffsets(String topic) {
          return List.of();
        }

        @Override
        public List<Backlog> counts() {
          return List.of();
        }

        @Override
        public List<Problem> problems() {
          return List.of();
        }
      };

  /** Runs a short task when a new leader has the brokers' reports, on any thread. */
  void whenKnown(Runnable task);

  /** By topic and client id. A member without a subscription has an empty topic. */
  List<GroupMember> of(String consumerGroup);

  /** Describes the members that may read a topic, and broadcast or assign their queues. */
  List<String> withOwnOffsets(String topic);

  /** The members of each group at each topic, as backlogs without other figures. */
  List<Backlog> counts();

  List<Problem> problems();
}
