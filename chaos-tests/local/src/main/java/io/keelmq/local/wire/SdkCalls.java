package io.keelmq.local.wire;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc.MessagingServiceStub;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import java.time.Duration;

/** Calls as RocketMQ's Java SDK makes them. Stateless. */
public final class SdkCalls {

  private SdkCalls() {}

  /** The headers of every SDK call. */
  public static Metadata headers(String client) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), client);
    headers.put(Metadata.Key.of("x-mq-language", Metadata.ASCII_STRING_MARSHALLER), "JAVA");
    headers.put(Metadata.Key.of("x-mq-client-version", Metadata.ASCII_STRING_MARSHALLER), "5.2.0");
    return headers;
  }

  public static MessagingServiceStub stub(ManagedChannel channel, String client) {
    return MessagingServiceGrpc.newStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(client)));
  }

  /** Blocks until the answer. */
  public static Status queryRoute(ManagedChannel channel, String topic, Duration deadline) {
    return MessagingServiceGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers("bench")))
        .withDeadlineAfter(deadline)
        .queryRoute(
            QueryRouteRequest.newBuilder().setTopic(Resource.newBuilder().setName(topic)).build())
        .getStatus();
  }
}
