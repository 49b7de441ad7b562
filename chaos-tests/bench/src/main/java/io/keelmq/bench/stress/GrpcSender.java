package io.keelmq.bench.stress;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import io.keelmq.bench.load.Connections;
import io.keelmq.local.Node;
import io.keelmq.local.wire.SdkCalls;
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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Sends like RocketMQ's gRPC SDKs, or with {@code keelmq.v1.Streams/Send}. */
final class GrpcSender implements Sender {

  private final ManagedChannel channel;
  private final String clientId;
  private final boolean isSdk;

  GrpcSender(Node broker, String clientId, boolean isSdk) {
    this.channel = Connections.to(broker);
    this.clientId = clientId;
    this.isSdk = isSdk;
  }

  @Override
  public List<String> send(String topic, List<String> messageIds, ByteString body, Tally tally) {
    var calls = new LinkedHashMap<String, Future<?>>();
    for (String id : messageIds) {
      calls.put(id, isSdk ? rocketmq(topic, id, body) : ours(topic, id, body));
    }
    var failed = new ArrayList<String>();
    calls.forEach(
        (id, call) -> {
          if (succeeds(call, tally)) {
            tally.acknowledged(body.size());
          } else {
            failed.add(id);
          }
        });
    return failed;
  }

  @Override
  public void close() {
    channel.shutdownNow();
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

  private static boolean succeeds(Future<?> call, Tally tally) {
    try {
      return !(Futures.getUnchecked(call) instanceof SendMessageResponse response)
          || isOk(response.getStatus(), tally);
    } catch (UncheckedExecutionException e) {
      tally.failed(e.getCause());
      return false;
    }
  }

  private Future<?> ours(String topic, String messageId, ByteString body) {
    return StreamsGrpc.newFutureStub(channel)
        .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
        .send(
            SendRequest.newBuilder()
                .setClientId(clientId)
                .setTopic(topic)
                .setMessage(Message.newBuilder().setMessageId(messageId).setBody(body))
                .build());
  }

  private Future<?> rocketmq(String topic, String messageId, ByteString body) {
    return MessagingServiceGrpc.newFutureStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(SdkCalls.headers(clientId)))
        .withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS)
        .sendMessage(
            SendMessageRequest.newBuilder()
                .addMessages(
                    io.keelmq.rocketmq.v2.Message.newBuilder()
                        .setTopic(Resource.newBuilder().setName(topic))
                        .setSystemProperties(SystemProperties.newBuilder().setMessageId(messageId))
                        .setBody(body))
                .build());
  }
}
