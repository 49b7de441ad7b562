package shop;

import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.spring.annotation.ConsumeMode;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.annotation.SelectorType;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQPushConsumerLifecycleListener;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Service;

/** The consumers. A message can come twice, so real ones must be idempotent. */
class Listeners {
  @Service
  @Profile("shop")
  @RocketMQMessageListener(topic = "timeouts", consumerGroup = "expiry")
  static class Expiry implements RocketMQListener<String> {
    private final Orders orders;

    Expiry(Orders orders) {
      this.orders = orders;
    }

    /** A cancel of the timer can come too late, so the state of the order decides. */
    @Override
    public void onMessage(String order) {
      if (orders.cancel(order)) {
        System.out.println(order + " was not paid in time");
      }
    }
  }

  /** It knows nothing of the bank's limit. The quota of its group keeps that. */
  @Service
  @Profile("shop")
  @RocketMQMessageListener(topic = "payments", consumerGroup = "bank")
  static class Bank implements RocketMQListener<String> {
    @Override
    public void onMessage(String order) {
      System.out.println("bank: charged " + order);
    }
  }

  @Service
  @Profile("shop")
  @RocketMQMessageListener(
      topic = "payments",
      consumerGroup = "shipping",
      consumeMode = ConsumeMode.ORDERLY)
  static class Shipping implements RocketMQListener<String> {
    @Override
    public void onMessage(String order) {
      if (order.startsWith("X-")) {
        System.out.println("shipping: " + order + " has no address");
        throw new IllegalStateException("no address");
      }
      System.out.println("shipping: packed " + order);
    }
  }

  /** Canaries need a group of kind lease, whose Remoting consumers pop. */
  abstract static class Popping
      implements RocketMQListener<String>, RocketMQPushConsumerLifecycleListener {
    @Override
    public void prepareStart(DefaultMQPushConsumer consumer) {
      consumer.setClientRebalance(false);
    }
  }

  @Service
  @Profile("shop")
  @RocketMQMessageListener(topic = "payments", consumerGroup = "mail")
  static class Mail extends Popping {
    @Override
    public void onMessage(String order) {
      System.out.println("mail: plain receipt for " + order);
    }
  }

  @Service
  @Profile("canary")
  @RocketMQMessageListener(
      topic = "payments",
      consumerGroup = "mail",
      selectorType = SelectorType.SQL92,
      selectorExpression = "lane = 'canary'")
  static class NewMail extends Popping {
    @Override
    public void onMessage(String order) {
      System.out.println("mail: new receipt for " + order);
    }
  }
}
