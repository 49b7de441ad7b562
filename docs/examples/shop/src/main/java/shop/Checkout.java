package shop;

import java.time.Duration;
import java.util.UUID;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.apache.rocketmq.spring.support.RocketMQHeaders;
import org.springframework.context.annotation.Profile;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessagingException;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Service;

/** What customers do. Each message has the id of its order as body and as key. */
@Service
@Profile("shop")
class Checkout {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration EXTENSION = Duration.ofHours(1);
  private static final int ATTEMPTS = 60;

  private final RocketMQTemplate template;
  private final Orders orders;

  Checkout(RocketMQTemplate template, Orders orders) {
    this.template = template;
    this.orders = orders;
  }

  /** The order and its timeout are one transaction. */
  void order(String order) throws InterruptedException {
    var timeout = timer(order).setHeader("keelmq.delay.ms", TIMEOUT.toMillis());
    commit("timeouts", timeout, Orders.State.UNPAID);
    System.out.println(order + " is ordered");
  }

  /** A message with the same timer key replaces the timeout. */
  void extend(String order) throws InterruptedException {
    Message<String> later = timer(order).build();
    retry(() -> template.syncSendDelayTimeSeconds("timeouts", later, EXTENSION.toSeconds()));
    System.out.println(order + " has another hour");
  }

  void pay(String order) throws InterruptedException {
    String lane = order.startsWith("B-") ? "canary" : "stable";
    commit("payments", message(order).setHeader("lane", lane), Orders.State.PAID);
    if (!orders.is(order, Orders.State.PAID)) {
      System.out.println(order + " cannot be paid any more");
      return;
    }
    Message<String> cancel = timer(order).setHeader("keelmq.timer.cancel", true).build();
    retry(() -> template.syncSend("timeouts", cancel));
    System.out.println(order + " is paid");
  }

  private static MessageBuilder<String> message(String order) {
    return MessageBuilder.withPayload(order)
        .setHeader(RocketMQHeaders.KEYS, order)
        .setHeader("order", order);
  }

  private static MessageBuilder<String> timer(String order) {
    return message(order).setHeader("keelmq.timer.key", order);
  }

  private void commit(String topic, MessageBuilder<String> half, Orders.State state)
      throws InterruptedException {
    half.setHeader("state", state);
    retry(
        () ->
            template.sendMessageInTransaction(
                topic, half.setHeader("transaction", UUID.randomUUID()).build(), null));
  }

  /** A send can fail while a broker dies. */
  private static void retry(Runnable send) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        send.run();
        return;
      } catch (MessagingException e) {
        if (attempt == ATTEMPTS) {
          throw e;
        }
        Thread.sleep(1000);
      }
    }
  }
}
