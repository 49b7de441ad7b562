package io.keelmq.broker.serve.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.catalogue.CatalogueFollower;
import io.keelmq.broker.serve.catalogue.SharedConsumerGroups;
import io.keelmq.broker.serve.catalogue.TwoGroups;
import io.keelmq.broker.serve.polls.ConsumerGroupCreator;
import io.keelmq.broker.serve.rpc.LeaderCall;
import io.keelmq.broker.serve.rpc.RocketmqOptions;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.Subscription;
import io.keelmq.rocketmq.v2.SubscriptionEntry;
import io.keelmq.server.Settings;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsumerGroupCreatorTest {

  @ParameterizedTest
  @CsvSource({"on,FIFO,true", "on,NORMAL,false", "off,FIFO,false"})
  void announcesAndCreatesAFifoGroupIfSettingAndTopicSaySo(
      String setting, TopicType type, boolean fifo) throws Exception {
    try (var cluster = new ApiCluster(3, 1)) {
      cluster.createTopic("orders", type, 1);
      var options =
          RocketmqOptions.of(Settings.parse(RocketmqOptions.KEYS, "group.fifo=" + setting));
      var context = cluster.context(0);
      var creator = new ConsumerGroupCreator(context, options, Optional.empty());
      var said =
          io.keelmq.rocketmq.v2.Settings.newBuilder()
              .setSubscription(
                  Subscription.newBuilder()
                      .setGroup(TestSdk.resource("billing"))
                      .addSubscriptions(
                          SubscriptionEntry.newBuilder().setTopic(TestSdk.resource("orders"))));
      var announced = new CompletableFuture<Boolean>();
      var subscribed = new CompletableFuture<Object>();

      new SettingsAnswers(context, new TopicLookup(context, options.namespaces()), creator)
          .answer(
              said.build(),
              Caller.UNKNOWN,
              answer -> announced.complete(answer.getSubscription().getFifo()),
              refusal -> announced.completeExceptionally(new AssertionError(refusal)));
      assertEquals(fifo, cluster.await(announced));
      creator.subscribe(
          "billing",
          cluster.group.state().topic("orders").orElseThrow(),
          OptionalLong.empty(),
          subscribed::complete);
      cluster.await(subscribed);

      assertEquals(
          fifo, cluster.group.state().consumerGroup("billing").orElseThrow().settings().fifo());
    }
  }

  @Test
  void startsTheGroupAlsoInABrokerGroupThatThePollDoesNotReach() throws Exception {
    try (var groups = new TwoGroups()) {
      groups.createTopic("orders", "g0", "g1");
      groups.createConsumerGroup("billing", true);
      var context = groups.cluster.context(0);
      var shared = new SharedConsumerGroups(context, new CatalogueFollower(context));
      var creator =
          new ConsumerGroupCreator(context, RocketmqOptions.DEFAULTS, Optional.of(shared));
      var subscribed = new CompletableFuture<Object>();

      creator.subscribe(
          "billing",
          groups.first.state().topic("orders").orElseThrow(),
          OptionalLong.empty(),
          subscribed::complete);

      assertInstanceOf(LeaderCall.Answer.Final.class, groups.cluster.await(subscribed));
      long startMillis = startMillis(groups.first.state());
      assertTrue(startMillis > 0, "the first broker group has a start to share");
      groups.cluster.runUntil(() -> startMillis(groups.second.state()) == startMillis);
    }
  }

  private static long startMillis(StateView state) {
    return state.startMillis(
        state.consumerGroup("billing").orElseThrow().id(),
        state.topic("orders").orElseThrow().id());
  }
}
