package io.keelmq.bench.plain;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A reader that takes its first responses and then stops, while its connection stays open. If the
 * broker ends the stream, the reader opens a new one.
 */
public final class StalledReader extends ClientCall.Listener<ReadResponse>
    implements PlainClients.Client {

  /** Each response has up to one batch. */
  private static final int RESPONSES_TAKEN = 3;

  private static final Duration REOPEN_AFTER = Duration.ofSeconds(1);

  private final Caller caller;
  private final String topic;
  private final Runnable taken;
  private ClientCall<ReadRequest, ReadResponse> call;
  private volatile boolean ending;

  public StalledReader(Caller caller, String topic, Runnable taken) {
    this.caller = caller;
    this.topic = topic;
    this.taken = taken;
  }

  @Override
  public void start() {
    var request = ReadRequest.newBuilder().setTopic(topic).setFollow(true);
    request.getFromBuilder().setEarliest(true);
    call = caller.channel().newCall(StreamsGrpc.getReadMethod(), CallOptions.DEFAULT);
    call.start(this, new Metadata());
    call.request(RESPONSES_TAKEN);
    call.sendMessage(request.build());
    call.halfClose();
  }

  @Override
  public void onMessage(ReadResponse response) {
    taken.run();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (!ending) {
      caller.failed(status.asRuntimeException(trailers));
      caller.after(REOPEN_AFTER, this::start);
    }
  }

  /** Closing a channel does not free the unread responses of a stream that the broker has ended. */
  @Override
  public CompletableFuture<?> finish() {
    ending = true;
    return CompletableFuture.runAsync(() -> call.cancel("the load has ended", null), caller.loop);
  }
}
