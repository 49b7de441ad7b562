package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.PullingMembers;
import io.keelmq.broker.state.model.Command;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.Code;
import io.keelmq.v1.DrainBrokerGroupRequest;
import io.keelmq.v1.GroupMember;
import io.keelmq.v1.Problem;
import io.keelmq.v1.RemoveBrokerGroupRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import java.util.Map;

/** A broadcast consumer of queue 0 of topic t. */
  final class OneReader implements PullingMembers {
static final String NAME = "app@1 of group caches";

final AtomicInteger questions = new AtomicInteger();
volatile long offset;

    @Override
    public List<Reader> withOwnOffsets(String topic) {
      questions.incrementAndGet();
      return topic.equals("t") ? List.of(new Reader(NAME, true, Map.of(0, offset))) : List.of();
    }

    @Override
    public void whenKnown(Runnable task) {
      task.run();
    }

    @Override
    public List<GroupMember> of(String consumerGroup) {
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
  }
