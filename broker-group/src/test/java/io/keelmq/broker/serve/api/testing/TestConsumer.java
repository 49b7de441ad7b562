package io.keelmq.broker.serve.api.testing;

import com.google.protobuf.ByteString;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.CloseConsumer;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.ConsumerOpened;
import io.keelmq.v1.Credit;
import io.keelmq.v1.Delivery;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.Message;
import io.keelmq.v1.OffsetRange;
import io.keelmq.v1.OpenConsumer;
import io.keelmq.v1.Settle;
import io.keelmq.v1.SettleReceipt;
import io.keelmq.v1.Settlement;
import io.keelmq.v1.SettlementKind;
import io.keelmq.v1.StreamsGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/** A Consume stream that queues its responses. */
public final class TestConsumer implements ClientResponseObserver<ConsumeRequest, ConsumeResponse> {

  /** A response or an error; if both are absent, the end of the stream. */
  public record Event(ConsumeResponse response, ErrorDetail error) {

    @Override
    public String toString() {
      return response != null ? response.getEventCase().toString() : "end with " + error;
    }
  }

  private final Queue<Event> events = new LinkedBlockingQueue<>();
  private final ServingCluster cluster;
  private final int firstEvents;
  private ClientCallStreamObserver<ConsumeRequest> call;
  private long sequence;

  private TestConsumer(ServingCluster cluster, int firstEvents) {
    this.cluster = cluster;
    this.firstEvents = firstEvents;
  }

  public static OpenConsumer.Builder consumer(String clientId, String group, String topic) {
    return OpenConsumer.newBuilder().setClientId(clientId).setConsumerGroup(group).setTopic(topic);
  }

  /** Opens the stream without waiting for a response. */
  public static TestConsumer start(StreamsGrpc.StreamsStub stub, OpenConsumer.Builder open) {
    return start(stub, open, Integer.MAX_VALUE);
  }

  /**
   * @param events the number of events to request; {@link #take} requests more
   */
  public static TestConsumer start(
      StreamsGrpc.StreamsStub stub, OpenConsumer.Builder open, int events) {
    var consumer = new TestConsumer(ServingCluster.of(stub), events);
    stub.consume(consumer);
    consumer.send(ConsumeRequest.newBuilder().setOpen(open));
    return consumer;
  }

  /** Opens the stream, waits for the response and grants credit. */
  public static TestConsumer open(
      StreamsGrpc.StreamsStub stub, OpenConsumer.Builder open, int credit) {
    TestConsumer consumer = start(stub, open);
    consumer.opened();
    if (credit > 0) {
      consumer.credit(credit);
    }
    return consumer;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ConsumeRequest> requests) {
    call = requests;
    call.disableAutoRequestWithInitial(firstEvents);
  }

  @Override
  public void onNext(ConsumeResponse response) {
    events.add(new Event(response, null));
  }

  @Override
  public void onError(Throwable failure) {
    events.add(new Event(null, StatusDetails.fromThrowable(failure)));
  }

  @Override
  public void onCompleted() {
    events.add(new Event(null, null));
  }

  public void send(ConsumeRequest.Builder request) {
    call.onNext(request.build());
  }

  public void take(int more) {
    call.request(more);
  }

  public void credit(int messages) {
    send(ConsumeRequest.newBuilder().setCredit(Credit.newBuilder().setMessages(messages)));
  }

  public long settle(Settlement.Builder... settlements) {
    var settle = Settle.newBuilder().setSequence(++sequence);
    for (Settlement.Builder settlement : settlements) {
      settle.addSettlements(settlement);
    }
    send(ConsumeRequest.newBuilder().setSettle(settle));
    return sequence;
  }

  public long ack(Delivery delivery) {
    return settle(settlement(SettlementKind.ACK, delivery));
  }

  public static Settlement.Builder settlement(SettlementKind kind, Delivery delivery) {
    return settlement(kind, delivery.getLease());
  }

  public static Settlement.Builder settlement(SettlementKind kind, LeaseRef lease) {
    return Settlement.newBuilder().setKind(kind).setLease(lease);
  }

  public void close() {
    send(ConsumeRequest.newBuilder().setClose(CloseConsumer.getDefaultInstance()));
  }

  public void halfClose() {
    call.onCompleted();
  }

  /** Breaks the stream. */
  public void cancel() {
    call.cancel("by the test", null);
  }

  public Event next() {
    return cluster.take(events);
  }

  /** The number of queued events. */
  public int waitingEvents() {
    return events.size();
  }

  public ConsumeResponse response() {
    Event event = next();
    if (event.response() == null) {
      throw new AssertionError("expected an event, found " + event);
    }
    return event.response();
  }

  public ConsumerOpened opened() {
    ConsumeResponse response = response();
    if (!response.hasOpened()) {
      throw new AssertionError("expected that it opens, found " + response.getEventCase());
    }
    return response.getOpened();
  }

  public Delivery delivery() {
    ConsumeResponse response = response();
    if (!response.hasDelivery()) {
      throw new AssertionError("expected a delivery, found " + response.getEventCase());
    }
    return response.getDelivery();
  }

  /** Skips receipts and other events. */
  public Delivery nextDelivery() {
    ConsumeResponse next = response();
    return next.hasDelivery() ? next.getDelivery() : nextDelivery();
  }

  public SettleReceipt receipt() {
    ConsumeResponse response = response();
    if (!response.hasReceipt()) {
      throw new AssertionError("expected a receipt, found " + response.getEventCase());
    }
    return response.getReceipt();
  }

  public ErrorDetail error() {
    Event event = next();
    if (event.error() == null) {
      throw new AssertionError("expected an error, found " + event);
    }
    return event.error();
  }

  public void completed() {
    Event event = next();
    if (event.error() != null || event.response() != null) {
      throw new AssertionError("expected the end, found " + event);
    }
  }

  /** Waits for deliveries with a total of {@code messages} messages. */
  public List<Delivery> deliveries(int messages) {
    var all = new ArrayList<Delivery>();
    int left = messages;
    while (left > 0) {
      Delivery delivery = delivery();
      all.add(delivery);
      left -= messages(delivery);
    }
    if (left < 0) {
      throw new AssertionError("expected " + messages + " messages, found " + -left + " more");
    }
    return all;
  }

  public static int messages(Delivery delivery) {
    return delivery.getOffsetsList().stream().mapToInt(OffsetRange::getCount).sum();
  }

  public static List<Long> offsets(Delivery delivery) {
    var offsets = new ArrayList<Long>();
    for (OffsetRange range : delivery.getOffsetsList()) {
      for (int i = 0; i < range.getCount(); i++) {
        offsets.add(range.getFirst() + i);
      }
    }
    return offsets;
  }

  public static List<Message> records(Delivery delivery) {
    var records = new ArrayList<Message>();
    ByteString bytes = delivery.getRecords();
    InputStream in = bytes.newInput();
    try {
      for (int i = messages(delivery); i > 0; i--) {
        records.add(Message.parseDelimitedFrom(in));
      }
      if (in.available() > 0) {
        throw new AssertionError("bytes behind the records");
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return records;
  }

  public static List<String> bodies(Delivery delivery) {
    return records(delivery).stream().map(message -> message.getBody().toStringUtf8()).toList();
  }

  public static List<String> bodies(List<Delivery> deliveries) {
    return deliveries.stream().flatMap(delivery -> bodies(delivery).stream()).toList();
  }
}
