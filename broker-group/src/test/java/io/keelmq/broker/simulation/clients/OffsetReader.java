package io.keelmq.broker.simulation.clients;

import io.grpc.Status;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Received;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.ErrorDetail;
import io.keelmq.v1.GetOffsetsRequest;
import io.keelmq.v1.GetOffsetsResponse;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The only reader of a group of kind offset. It visits the broker groups of its topic in turn: gets
 * the committed offsets, reads to the end, and commits.
 */
public final class OffsetReader implements Member {

  private static final long PAUSE_MILLIS = 1_000;

  private final Client client;
  private final String name;
  private final Subscription group;
  private final Set<Integer> committedQueues = new HashSet<>();

  /** The offsets that it has reached, if it keeps them itself. */
  private final Map<Integer, Long> own = new TreeMap<>();

  private boolean keepsOffsets;
  private boolean joined;
  private boolean reading;
  private int visits;

  public OffsetReader(Client client, String name, Subscription group) {
    this.client = client;
    this.name = name;
    this.group = group;
  }

  /** Lets it continue at its own offsets instead of the committed ones. */
  public OffsetReader keepingOffsets() {
    keepsOffsets = true;
    return this;
  }

  @Override
  public void join() {
    joined = true;
    client.model().requested(group);
    if (!reading) {
      visitNext();
    }
  }

  @Override
  public void leave() {
    joined = false;
  }

  private void visitNext() {
    reading = joined;
    if (!joined) {
      return;
    }
    TopicLayout layout = client.layout(group.topic());
    String brokerGroup = List.copyOf(layout.groups()).get(visits++ % layout.groups().size());
    var request =
        GetOffsetsRequest.newBuilder()
            .setConsumerGroup(group.consumerGroup())
            .setTopic(layout.topic());
    client.call(
        client.anyBroker(brokerGroup),
        AdminGrpc.getGetOffsetsMethod(),
        request.build(),
        responses -> read(brokerGroup, layout.queuesOf(brokerGroup), responses.get(0)),
        this::failed);
  }

  private void read(String brokerGroup, List<Integer> queues, GetOffsetsResponse committed) {
    var request = ReadRequest.newBuilder().setTopic(group.topic().name());
    if (group.settings().fromLatest()) {
      request.getFromBuilder().setLatest(true);
    }
    for (int queue : queues) {
      ReadRequest.QueueStart.Builder start = request.addQueuesBuilder().setQueue(queue);
      if (!committed.getCovered().getQueuesList().contains(queue)) {
        start.getFromBuilder().setEarliest(true);
      }
      committed.getOffsetsList().stream()
          .filter(offset -> offset.getQueue() == queue)
          .forEach(offset -> start.getFromBuilder().setOffset(offset.getOffset()));
      if (own.containsKey(queue)) {
        start.getFromBuilder().setOffset(own.get(queue));
      }
    }
    var events = new ArrayList<ReadResponse>();
    client.call(
        client.anyBroker(brokerGroup),
        StreamsGrpc.getReadMethod(),
        request.build(),
        events,
        all -> process(brokerGroup, all),
        error -> {
          // A backlog in the archive can take longer than one call.
          if (error.getMessage().startsWith(Status.Code.DEADLINE_EXCEEDED.name())
              && events.stream().anyMatch(ReadResponse::hasBatch)) {
            process(brokerGroup, events);
          } else {
            failed(error);
          }
        });
  }

  private void process(String brokerGroup, List<ReadResponse> events) {
    var next = new TreeMap<Integer, Long>();
    var places = new LinkedHashMap<Sent, Place>();
    for (ReadResponse event : events) {
      event
          .getOpened()
          .getQueuesList()
          .forEach(range -> next.put(range.getQueue(), range.getStartOffset()));
      if (event.hasTrimmed()) {
        next.put(event.getTrimmed().getQueue(), event.getTrimmed().getFirstOffset());
      }
      // Counting instead of taking the offsets of the batch reveals a gap.
      int queue = event.getBatch().getQueue();
      for (Sent message : client.model().parse(event.getBatch().getRecords())) {
        places.put(message, new Place(queue, next.merge(queue, 1L, Long::sum) - 1));
      }
    }
    client.model().received(new Received(group, "", 1, places));
    places.keySet().forEach(message -> client.model().processed(group, message));
    if (keepsOffsets) {
      own.putAll(next);
    }
    commit(brokerGroup, next, places.keySet());
  }

  private void commit(String brokerGroup, Map<Integer, Long> offsets, Set<Sent> messages) {
    var request =
        CommitOffsetsRequest.newBuilder()
            .setConsumerGroup(group.consumerGroup())
            .setTopic(group.topic().name());
    offsets.forEach(
        (queue, offset) -> request.addOffsetsBuilder().setQueue(queue).setOffset(offset));
    client.call(
        client.anyBroker(brokerGroup),
        AdminGrpc.getCommitOffsetsMethod(),
        request.build(),
        responses -> {
          messages.forEach(message -> client.model().settled(group, message, 1));
          committedQueues.addAll(offsets.keySet());
          if (IntStream.range(0, client.trueLayout(group.topic()).queues())
              .allMatch(committedQueues::contains)) {
            client.model().started(group);
          }
          client.within(PAUSE_MILLIS, this::visitNext);
        },
        this::failed);
  }

  private void failed(ErrorDetail error) {
    // The routes may be ahead of the broker group that has got a queue.
    client.check(name, error, Code.TOPIC_NOT_FOUND, Code.QUEUE_NOT_FOUND);
    client.soon(this::visitNext);
  }
}
