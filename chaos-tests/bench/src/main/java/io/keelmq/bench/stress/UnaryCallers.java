package io.keelmq.bench.stress;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.keelmq.bench.load.Connections;
import io.keelmq.bench.load.SdkCalls;
import io.keelmq.common.Daemons;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SendMessageRequest;
import io.keelmq.rocketmq.v2.SendMessageResponse;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.rocketmq.v2.SystemProperties;
import io.keelmq.v1.Message;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Callers at the leader that send one message per call and wait for the response, each with its own
 * connection. Half of them call like RocketMQ's SDKs, half use {@code keelmq.v1.Streams/Send}. A
 * refused message is sent again with the same ID.
 */
final class UnaryCallers implements Load {

  private static final String TOPIC = "unary";
  private static final int QUEUES = 4;
  private static final long RETAINED_BYTES = 1L << 30;
  private static final long DEADLINE_SECONDS = 30;

  private final LoadContext stage;
  private final int callers;
  private final int bodyBytes;
  private final ByteString body;
  private final List<Thread> threads = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private volatile boolean ending;

  /** Sends one message; throws gRPC's exceptions. */
  @FunctionalInterface
  private interface Call {
    /** True if the message is stored. */
    boolean send(String messageId);
  }

  UnaryCallers(LoadContext stage, int callers, int bodyBytes) {
    this.stage = stage;
    this.callers = callers;
    this.bodyBytes = bodyBytes;
    var bytes = new byte[bodyBytes];
    new Seed(1).random().nextBytes(bytes);
    this.body = UnsafeByteOperations.unsafeWrap(bytes);
  }

  @Override
  public void prepare() {
    stage.createTopic(TOPIC, QUEUES, RETAINED_BYTES);
  }

  @Override
  public void start() {
    Node leader = stage.cluster().leader();
    for (int i = 0; i < callers; i++) {
      ManagedChannel channel = Connections.to(leader);
      String client = "unary-" + i;
      Call call = i % 2 == 0 ? ours(channel, client) : rocketmq(channel, client);
      var thread = Daemons.thread(() -> run(call, client), client);
      channels.add(channel);
      threads.add(thread);
      thread.start();
    }
  }

  @Override
  public void close() {
    ending = true;
    threads.forEach(thread -> LoadContext.join(thread, Duration.ofSeconds(DEADLINE_SECONDS)));
    channels.forEach(ManagedChannel::shutdownNow);
  }

  private void run(Call call, String client) {
    long number = 0;
    while (!ending) {
      try {
        if (call.send(client + "-" + number)) {
          stage.tally().acknowledged(bodyBytes);
          number++;
          continue;
        }
      } catch (StatusRuntimeException e) {
        stage.tally().failed(e);
      }
      Waiting.pause(LoadContext.AFTER_REFUSAL);
    }
  }

  private Call ours(ManagedChannel channel, String client) {
    var stub = StreamsGrpc.newBlockingStub(channel);
    return messageId -> {
      stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .send(
              SendRequest.newBuilder()
                  .setClientId(client)
                  .setTopic(TOPIC)
                  .setMessage(Message.newBuilder().setMessageId(messageId).setBody(body))
                  .build());
      return true;
    };
  }

  private Call rocketmq(ManagedChannel channel, String client) {
    var stub =
        MessagingServiceGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(SdkCalls.headers(client)));
    return messageId -> {
      SendMessageResponse response =
          stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
              .sendMessage(
                  SendMessageRequest.newBuilder()
                      .addMessages(
                          io.keelmq.rocketmq.v2.Message.newBuilder()
                              .setTopic(Resource.newBuilder().setName(TOPIC))
                              .setSystemProperties(
                                  SystemProperties.newBuilder().setMessageId(messageId))
                              .setBody(body))
                      .build());
      return isOk(response.getStatus(), stage.tally());
    };
  }

  /** Counts every status but OK; a code is retryable if RocketMQ's SDKs retry it. */
  static boolean isOk(Status status, Tally tally) {
    if (status.getCode() == Code.OK) {
      return true;
    }
    boolean retryable =
        status.getCode() == Code.TOO_MANY_REQUESTS || status.getCode() == Code.HA_NOT_AVAILABLE;
    tally.failed(status.getCode().name(), retryable, status.getMessage());
    return false;
  }
}
