package io.keelmq.broker.serve.publish;

import io.keelmq.broker.serve.publish.SendLanes.Lane;
import io.keelmq.broker.serve.publish.SendLanes.Waiting;
import io.keelmq.v1.Batch;
import io.keelmq.v1.BatchReceipt;
import io.keelmq.v1.OpenProducer;
import io.keelmq.v1.Run;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.SendResponse;
import io.keelmq.v1.SequencedBatch;
import io.keelmq.v1.log.SendId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * One batch of a {@link BrokerProducer}. The sends of all lanes to one queue form one run, except
 * that a delayed or half message is a run by itself. Used by one thread at a time.
 */
final class LaneBatch {

  /** A reader checks the whole entry, also if it needs only one run of it. */
  private static final int FULL_BYTES = 256 << 10;

  private record Queue(String topic, int number) {}

  private record Part(Lane lane, List<Waiting> sends) {}

  /**
   * @param skipped the number of messages in the run before this send
   */
  private record Place(Waiting send, GrowingRun run, int skipped) {

    void answer(BatchReceipt receipt) {
      var response =
          SendResponse.newBuilder()
              .setQueue(run.queue.number())
              .setOffset(receipt.getFirstOffsets(run.index) + skipped);
      if (receipt.getHeldIdsCount() > 0) {
        response.setHeldId(receipt.getHeldIds(run.index));
      }
      send.stored.complete(response.build());
    }
  }

  private final List<Part> parts = new ArrayList<>();
  private final List<GrowingRun> runs = new ArrayList<>();

  /** The run that takes the next messages for a queue. */
  private final Map<Queue, GrowingRun> open = new HashMap<>();

  /** A loop gets all its answers in one task, so that those of a connection share a flush. */
  private final Map<Executor, List<Place>> placesByLoop = new LinkedHashMap<>();

  private final List<SendId> ids = new ArrayList<>();
  private String lastClientId = "";
  private int sendCount;
  private int bytes;
  private int messages;

  /** Takes the sends that wait in a lane. */
  void add(Lane lane, int number) {
    List<Waiting> sends = lane.takeForBatch();
    parts.add(new Part(lane, sends));
    sendCount += sends.size();
    var queue = new Queue(lane.topic(), number);
    List<Place> places = placesByLoop.computeIfAbsent(lane.loop(), first -> new ArrayList<>());
    for (Waiting send : sends) {
      GrowingRun run = runFor(queue, send.run());
      places.add(new Place(send, run, run.records.size()));
      if (send.run().hasClientId()) {
        addId(send, run);
      }
      run.records.addAll(send.run().serialized());
      bytes += send.run().bytes();
      messages += send.run().count();
    }
  }

  private void addId(Waiting send, GrowingRun run) {
    SendRequest request = send.run().request();
    ids.add(
        SendId.newBuilder()
            .setRun(run.index)
            .setSkipped(run.records.size())
            .setClientId(request.getClientId().equals(lastClientId) ? "" : request.getClientId())
            .setMessageId(request.getMessage().getMessageId())
            .setTopicVersion(send.topicVersion)
            .build());
    lastClientId = request.getClientId();
  }

  private GrowingRun runFor(Queue queue, SendRun send) {
    // A delayed message that is due gets its offset at once, so later ones must follow its run.
    GrowingRun run = send.isPending() ? null : open.get(queue);
    if (run == null) {
      run = new GrowingRun(runs.size(), queue, send.request());
      runs.add(run);
      open.put(queue, send.isPending() ? null : run);
    }
    return run;
  }

  /** A batch that is not full stays within the limits of a command if it takes one more lane. */
  boolean isFull() {
    return bytes >= FULL_BYTES || messages >= SendLanes.MAX_MESSAGES;
  }

  int sends() {
    return sendCount;
  }

  int messages() {
    return messages;
  }

  boolean hasOnlyIds() {
    return ids.size() == sendCount;
  }

  SequencedBatch encode(OpenProducer producer, long sequence) {
    var batch = Batch.newBuilder().setSequence(sequence);
    for (GrowingRun run : runs) {
      batch.addRuns(run.encode());
    }
    return SequencedBatch.newBuilder().setProducer(producer).setBatch(batch).addAllIds(ids).build();
  }

  void stored(BatchReceipt receipt) {
    placesByLoop.forEach((loop, places) ->
        BrokerProducer.onLoop(loop, () -> places.forEach(place -> place.answer(receipt))));
    parts.forEach(part -> part.lane().proceed());
  }

  void failed(Throwable failure) {
    for (Part part : parts) {
      BrokerProducer.onLoop(
          part.lane().loop(), () -> part.lane().batchFailed(part.sends(), failure));
    }
  }

  private static final class GrowingRun {
    private final int index;
    private final Queue queue;
    private final SendRequest first;
    private final List<byte[]> records = new ArrayList<>();

    GrowingRun(int index, Queue queue, SendRequest first) {
      this.index = index;
      this.queue = queue;
      this.first = first;
    }

    Run encode() {
      return Run.newBuilder()
          .setTopic(queue.topic())
          .setQueue(queue.number())
          .setCount(records.size())
          .setRecords(SendRun.delimited(records))
          .setDeliverAtMillis(first.getDeliverAtMillis())
          .setHalf(first.getHalf())
          .setFirstCheckMillis(first.getFirstCheckMillis())
          .setAnyTopicType(first.getAnyTopicType())
          .build();
    }
  }
}
