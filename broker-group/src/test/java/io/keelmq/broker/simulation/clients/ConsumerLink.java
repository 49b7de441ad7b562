package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.serve.api.testing.TestConsumer;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Received;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.v1.CloseConsumer;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Credit;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.OffsetRange;
import io.keelmq.v1.OpenConsumer;
import io.keelmq.v1.Settle;
import io.keelmq.v1.SettleReceipt;
import io.keelmq.v1.Settlement;
import io.keelmq.v1.SettlementKind;
import io.keelmq.v1.StreamsGrpc;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The stream of a consumer to one broker group. After a failure it opens another one with the
 * leases that it still owns, and repeats the settlements without a receipt.
 */
final class ConsumerLink {

  private static final int CREDIT = 20;
  private static final long INVISIBLE_MILLIS = 30_000;
  private static final long WORK_MILLIS = 100;
  private static final long HELD_MILLIS = 2_000;

  /** A delivery with its messages that are not settled. */
  private static final class Lease {
    final LeaseRef ref;
    final Received received;
    final List<Sent> open;

    Lease(LeaseRef ref, Received received) {
      this.ref = ref;
      this.received = received;
      this.open = new ArrayList<>(received.messages());
    }
  }

  private record Settling(Lease lease, SettlementKind kind, List<Sent> messages) {}

  private final Client client;
  private final String name;
  private final Subscription group;
  private final String brokerGroup;
  private final String tags;
  private final double returnRate;
  private final Runnable onOpened;
  private final Map<LeaseRef, Lease> leases = new LinkedHashMap<>();

  /** By sequence. */
  private final Map<Long, Settling> settling = new TreeMap<>();

  private Optional<Duplex<ConsumeRequest, ConsumeResponse>> stream = Optional.empty();
  private long sequence;
  private boolean wasOpened;
  private boolean closed;

  ConsumerLink(
      Client client,
      String name,
      Subscription group,
      String brokerGroup,
      String tags,
      double returnRate,
      Runnable onOpened) {
    this.client = client;
    this.name = name;
    this.group = group;
    this.brokerGroup = brokerGroup;
    this.tags = tags;
    this.returnRate = returnRate;
    this.onOpened = onOpened;
  }

  void open() {
    if (closed) {
      return;
    }
    stream =
        Optional.of(
            new Duplex<>(
                client.anyBroker(brokerGroup),
                StreamsGrpc.getConsumeMethod(),
                this::answered,
                this::failed));
    send(
        ConsumeRequest.newBuilder()
            .setOpen(
                OpenConsumer.newBuilder()
                    .setClientId(name)
                    .setConsumerGroup(group.consumerGroup())
                    .setTopic(group.topic().name())
                    .setTags(tags)
                    .setInvisibleMillis(INVISIBLE_MILLIS)
                    .setRenew(true)
                    .setMaxBatchMessages(client.world().between(1, 10))
                    .setConsumerId(1)
                    .setStreamNumber((int) client.model().now())
                    .addAllHeld(leases.keySet())));
    credit(CREDIT);
    settling.forEach(this::send);
  }

  boolean wasOpened() {
    return wasOpened;
  }

  /** Closes the stream in good order, or just disappears. */
  void close() {
    closed = true;
    if (client.world().chance(0.5)) {
      var close = ConsumeRequest.newBuilder().setClose(CloseConsumer.getDefaultInstance());
      stream.ifPresent(open -> open.finish(close.build()));
    } else {
      stream.ifPresent(Duplex::cancel);
    }
    stream = Optional.empty();
  }

  private void answered(ConsumeResponse response) {
    switch (response.getEventCase()) {
      case OPENED -> {
        response.getOpened().getLostList().forEach(leases::remove);
        wasOpened = true;
        onOpened.run();
      }
      case LOST -> response.getLost().getLeasesList().forEach(leases::remove);
      case DELIVERY -> delivered(response.getDelivery());
      case RECEIPT -> confirmed(response.getReceipt());
      case PAUSED -> {
        if (!response.getPaused().getMessage().contains("in the archive")) {
          client.model().failed(name, response.getPaused().getMessage());
        }
      }
      default -> client.model().failed(name, response.getEventCase().name());
    }
  }

  private void delivered(Delivery delivery) {
    LeaseRef ref = delivery.getLease();
    List<Sent> messages = client.model().parse(delivery.getRecords());
    List<Long> offsets = TestConsumer.offsets(delivery);
    var places = new LinkedHashMap<Sent, Place>();
    for (int i = 0; i < offsets.size(); i++) {
      places.put(messages.get(i), new Place(ref.getQueue(), offsets.get(i)));
    }
    var received =
        new Received(
            group, ref.getLogIndex() + "." + ref.getOrdinal(), delivery.getAttempt(), places);
    messages.forEach(message -> group.gotBy(name, message));
    client.model().received(received);
    credit(messages.size());

    var lease = new Lease(ref, received);
    if (leases.putIfAbsent(ref, lease) == null) {
      client.within(WORK_MILLIS, () -> work(lease));
    }
  }

  private void work(Lease lease) {
    if (closed || leases.get(lease.ref) != lease) {
      return;
    }
    if (client.world().chance(returnRate)) {
      settle(new Settling(lease, SettlementKind.NACK, List.copyOf(lease.open)));
      return;
    }
    List<Sent> done = Work.process(client.model(), group, lease.open);
    if (done.isEmpty()) {
      client.within(HELD_MILLIS, () -> work(lease));
    } else {
      settle(new Settling(lease, SettlementKind.ACK, done));
    }
  }

  private void settle(Settling settlement) {
    settling.put(++sequence, settlement);
    send(sequence, settlement);
  }

  private void send(long number, Settling what) {
    Lease lease = what.lease();
    var settlement = Settlement.newBuilder().setKind(what.kind()).setLease(lease.ref);
    if (what.messages().size() < lease.open.size()) {
      for (Sent message : what.messages()) {
        long offset = lease.received.places().get(message).offset();
        settlement.addOffsets(OffsetRange.newBuilder().setFirst(offset).setCount(1));
      }
    }
    send(
        ConsumeRequest.newBuilder()
            .setSettle(Settle.newBuilder().setSequence(number).addSettlements(settlement)));
  }

  private void confirmed(SettleReceipt receipt) {
    Settling what = settling.remove(receipt.getSequence());
    Lease lease = what.lease();
    SettleReceipt.Result result = receipt.getResults(0);
    if (result.getCode() != Code.OK && result.getCode() != Code.LEASE_NOT_FOUND) {
      client.check(name, ErrorDetail.newBuilder().setCode(result.getCode()).build());
      client.soon(() -> settle(what));
      return;
    }
    if (what.kind() == SettlementKind.ACK && result.getMessages() == what.messages().size()) {
      what.messages()
          .forEach(message -> client.model().settled(group, message, lease.received.attempt()));
    }
    lease.open.removeAll(what.messages());
    if (lease.open.isEmpty()) {
      leases.remove(lease.ref, lease);
    } else {
      work(lease);
    }
  }

  private void credit(int messages) {
    send(ConsumeRequest.newBuilder().setCredit(Credit.newBuilder().setMessages(messages)));
  }

  private void send(ConsumeRequest.Builder request) {
    stream.ifPresent(open -> open.send(request.build()));
  }

  private void failed(ErrorDetail error) {
    // The routes may be ahead of the broker group that has got a queue.
    client.check(name, error, Code.TOPIC_NOT_FOUND);
    stream = Optional.empty();
    client.soon(this::open);
  }
}
