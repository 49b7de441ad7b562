package example;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.annotation.RocketMQMessageListener;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.core.RocketMQClientTemplate;
import org.apache.rocketmq.client.core.RocketMQListener;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Service;

/** Sends a message to the topic hello, and receives it. */
@SpringBootApplication
public class Hello {
  @Service
  @RocketMQMessageListener(
      endpoints = "${endpoints}",
      topic = "hello",
      consumerGroup = "spring",
      tag = "*",
      requestTimeout = 30)
  static class Listener implements RocketMQListener {
    final CompletableFuture<String> first = new CompletableFuture<>();

    @Override
    public ConsumeResult consume(MessageView message) {
      first.complete(StandardCharsets.UTF_8.decode(message.getBody()).toString());
      return ConsumeResult.SUCCESS;
    }
  }

  public static void main(String[] args) {
    var spring = SpringApplication.run(Hello.class, args);
    spring
        .getBean(RocketMQClientTemplate.class)
        .syncSendNormalMessage("hello", "hello from Spring");
    System.out.println("received: " + spring.getBean(Listener.class).first.join());
    System.exit(SpringApplication.exit(spring));
  }
}
