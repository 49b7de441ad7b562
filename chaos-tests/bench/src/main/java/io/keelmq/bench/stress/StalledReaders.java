package io.keelmq.bench.stress;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.keelmq.bench.load.Connections;
import io.keelmq.local.Node;
import io.keelmq.v1.ReadFrom;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Readers at the leader that read the first responses and then stop, each on its own connection,
 * which stays open. If the broker ends a stream, the reader opens a new one.
 */
final class StalledReaders implements Load {

  /** Each response has up to one batch. */
  private static final int ANSWERS_TAKEN = 3;

  private static final long REOPEN_MILLIS = 1_000;

  private final LoadContext stage;
  private final String topic;
  private final int readers;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ScheduledExecutorService timer = LoadContext.timer();
  private final Map<ManagedChannel, ClientCall<?, ?>> calls = new ConcurrentHashMap<>();
  private volatile boolean ending;

  /**
   * @param topic that another load fills
   */
  StalledReaders(LoadContext stage, String topic, int readers) {
    this.stage = stage;
    this.topic = topic;
    this.readers = readers;
  }

  @Override
  public void start() {
    Node leader = stage.cluster().leader();
    for (int i = 0; i < readers; i++) {
      ManagedChannel channel = Connections.to(leader);
      channels.add(channel);
      open(channel);
    }
  }

  @Override
  public void close() {
    ending = true;
    timer.shutdownNow();
    // Closing a channel does not free the unread responses of a stream that the broker has ended.
    calls.values().forEach(call -> call.cancel("the case has ended", null));
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private void open(ManagedChannel channel) {
    ClientCall<ReadRequest, ReadResponse> call =
        channel.newCall(StreamsGrpc.getReadMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(ReadResponse answer) {
            stage.tally().count("answers taken by stalled readers", 1);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!ending) {
              stage.tally().failed(status.asRuntimeException(trailers));
              timer.schedule(() -> open(channel), REOPEN_MILLIS, TimeUnit.MILLISECONDS);
            }
          }
        },
        new Metadata());
    call.request(ANSWERS_TAKEN);
    call.sendMessage(
        ReadRequest.newBuilder()
            .setTopic(topic)
            .setFrom(ReadFrom.newBuilder().setEarliest(true))
            .setFollow(true)
            .build());
    call.halfClose();
    calls.put(channel, call);
  }
}
