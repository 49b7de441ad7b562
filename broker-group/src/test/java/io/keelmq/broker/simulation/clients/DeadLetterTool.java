package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.state.model.Names;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.DeadLetterReason;
import io.keelmq.v1.DescribeConsumerGroupRequest;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** What an operator does about the dead letters of a consumer group in one broker group. */
public record DeadLetterTool(Client client, Subscription group) {

  public void allowAttempts(int maxAttempts) {
    var request =
        AlterConsumerGroupRequest.newBuilder()
            .setConsumerGroup(group.consumerGroup())
            .setMaxAttempts(maxAttempts);
    client.call(
        client.anyBroker(),
        AdminGrpc.getAlterConsumerGroupMethod(),
        request.build(),
        responses -> {},
        error -> {
          throw new AssertionError(error.getMessage());
        });
  }

  /** Reports what each broker group knows of the consumer group. */
  public void describe(Consumer<ConsumerGroupDescription> found) {
    for (String brokerGroup : client.allGroups()) {
      client.call(
          client.anyBroker(brokerGroup),
          AdminGrpc.getDescribeConsumerGroupMethod(),
          DescribeConsumerGroupRequest.newBuilder().setConsumerGroup(group.consumerGroup()).build(),
          responses -> responses.forEach(found),
          error -> {
            throw new AssertionError(error.getMessage());
          });
    }
  }

  /** Reports all letters. The topic exists only from its first letter on. */
  public void list(BiConsumer<Sent, DeadLetterReason> found) {
    var request = ReadRequest.newBuilder().setTopic(Names.DEAD_LETTERS + group.consumerGroup());
    client.call(
        client.anyBroker(),
        StreamsGrpc.getReadMethod(),
        request.build(),
        events ->
            events.stream()
                .filter(ReadResponse::hasBatch)
                .map(ReadResponse::getBatch)
                .forEach(batch ->
                    client
                        .model()
                        .parse(batch.getRecords())
                        .forEach(letter -> found.accept(letter, batch.getSource().getReason()))),
        error -> {});
  }
}
