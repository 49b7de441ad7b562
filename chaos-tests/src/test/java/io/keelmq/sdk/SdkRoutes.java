package io.keelmq.sdk;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.common.HostPort;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.Resource;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Asks a server which brokers an SDK is to connect to. Stateless. */
public final class SdkRoutes {

  private SdkRoutes() {}

  public static Set<HostPort> ofProducers(HostPort server, String topic) {
    var request = QueryRouteRequest.newBuilder().setTopic(named(topic)).build();
    return ask(server, stub -> stub.queryRoute(request).getMessageQueuesList().stream());
  }

  public static Set<HostPort> ofConsumers(HostPort server, String topic) {
    var request =
        QueryAssignmentRequest.newBuilder().setTopic(named(topic)).setGroup(named("any")).build();
    return ask(
        server,
        stub ->
            stub.queryAssignment(request).getAssignmentsList().stream()
                .map(assignment -> assignment.getMessageQueue()));
  }

  private static Resource named(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  private static Set<HostPort> ask(
      HostPort server,
      Function<MessagingServiceGrpc.MessagingServiceBlockingStub, Stream<MessageQueue>> query) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(server.toString(), InsecureChannelCredentials.create()).build();
    var headers = new Metadata();
    headers.put(Caller.CLIENT_ID, "asks");
    try {
      return query
          .apply(
              MessagingServiceGrpc.newBlockingStub(channel)
                  .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers)))
          .flatMap(queue -> queue.getBroker().getEndpoints().getAddressesList().stream())
          .map(address -> new HostPort(address.getHost(), address.getPort()))
          .collect(Collectors.toSet());
    } finally {
      channel.shutdownNow();
    }
  }
}
