package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Credit;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.SettlementKind;
import io.keelmq.v1.StreamsGrpc;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Like KeelMQ's Java client with its default settings. */
final class StreamPrefetcher implements Prefetcher {
  private static final int MAX_IN_FLIGHT = 1_024;

  private final Client client;
  private final String name;
  private final Subscription group;

  /** The unanswered messages of each lease. */
  private final Map<LeaseRef, Integer> held = new LinkedHashMap<>();

  /** Answers without a receipt, by sequence. */
  private final Map<Long, ConsumeRequest> answers = new LinkedHashMap<>();

  private Duplex<ConsumeRequest, ConsumeResponse> stream;
  private long sequence;

  StreamPrefetcher(Client client, String name, Subscription group) {
    this.client = client;
    this.name = name;
    this.group = group;
  }

  @Override
  public void start(Consumer<Fetched> fetched) {
    stream =
        new Duplex<>(
            client.anyBroker(),
            StreamsGrpc.getConsumeMethod(),
            event -> take(event, fetched),
            error -> client.soon(() -> start(fetched)));
    var open = ConsumeRequest.newBuilder();
    open.getOpenBuilder()
        .setClientId(name)
        .setConsumerGroup(group.consumerGroup())
        .setTopic(group.topic().name())
        .setRenew(true)
        .setConsumerId(1)
        .setStreamNumber((int) client.model().now())
        .addAllHeld(held.keySet());
    stream.send(open.build());
    credit(MAX_IN_FLIGHT);
    answers.values().forEach(stream::send);
  }

  @Override
  public void finished() {
    credit(1);
  }

  private void take(ConsumeResponse event, Consumer<Fetched> fetched) {
    if (event.hasReceipt()) {
      ConsumeRequest answer = answers.remove(event.getReceipt().getSequence());
      held.computeIfPresent(
          answer.getSettle().getSettlements(0).getLease(),
          (same, open) -> open == 1 ? null : open - 1);
    } else if (event.hasDelivery()) {
      Delivery delivery = event.getDelivery();
      List<Sent> messages = client.model().parse(delivery.getRecords());
      Iterator<Long> offsets = TestConsumer.offsets(delivery).iterator();
      held.merge(delivery.getLease(), messages.size(), Integer::sum);
      for (Sent message : messages) {
        long offset = offsets.next();
        fetched.accept(
            new Fetched(
                message, Long.MAX_VALUE, success -> answer(delivery.getLease(), offset, success)));
      }
    }
  }

  private void answer(LeaseRef lease, long offset, boolean success) {
    var request = ConsumeRequest.newBuilder();
    request
        .getSettleBuilder()
        .setSequence(++sequence)
        .addSettlementsBuilder()
        .setKind(success ? SettlementKind.ACK : SettlementKind.NACK)
        .setLease(lease)
        .addOffsetsBuilder()
        .setFirst(offset)
        .setCount(1);
    answers.put(sequence, request.build());
    stream.send(request.build());
  }

  private void credit(int messages) {
    stream.send(
        ConsumeRequest.newBuilder().setCredit(Credit.newBuilder().setMessages(messages)).build());
  }
}
