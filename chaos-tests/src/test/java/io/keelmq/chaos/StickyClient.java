package io.keelmq.chaos;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import io.grpc.EquivalentAddressGroup;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.keelmq.local.Node;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.FilterExpression;
import io.keelmq.rocketmq.v2.FilterType;
import io.keelmq.rocketmq.v2.Message;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessageType;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SendMessageRequest;
import io.keelmq.rocketmq.v2.SystemProperties;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Connects as RocketMQ's SDKs do: to the first node of a list that accepts, and to no other one
 * while that connection lasts. Unlike theirs, its list is not shuffled, so a test chooses the node.
 */
final class StickyClient implements AutoCloseable {

  private static final String SCHEME = "ports";
  private static final long ATTEMPT_SECONDS = 3;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Ports());
  }

  private final ManagedChannel channel;
  private final Metadata headers = new Metadata();
  private final Resource topic;

  StickyClient(String clientId, String topic, List<Node> nodes) {
    String ports =
        nodes.stream().map(node -> "" + node.clientPort()).collect(Collectors.joining(","));
    this.channel =
        Grpc.newChannelBuilder(SCHEME + ":///" + ports, InsecureChannelCredentials.create())
            .disableRetry()
            .build();
    this.topic = Resource.newBuilder().setName(topic).build();
    headers.put(Caller.CLIENT_ID, clientId);
  }

  private MessagingServiceGrpc.MessagingServiceBlockingStub calls(long seconds) {
    return MessagingServiceGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(seconds, TimeUnit.SECONDS);
  }

  /** Makes one attempt. Returns the answer of the broker, or the code of gRPC if there is none. */
  String trySend(String messageId) {
    return trySend(messageId, ATTEMPT_SECONDS);
  }

  String trySend(String messageId, long seconds) {
    return trySend(messageId, seconds, SystemProperties.newBuilder());
  }

  private String trySend(String messageId, long seconds, SystemProperties.Builder properties) {
    var message =
        Message.newBuilder()
            .setTopic(topic)
            .setSystemProperties(properties.setMessageId(messageId))
            .setBody(ByteString.copyFromUtf8(messageId));
    try {
      return calls(seconds)
          .sendMessage(SendMessageRequest.newBuilder().addMessages(message).build())
          .getStatus()
          .getCode()
          .name();
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode().name();
    }
  }

  /** As {@link #trySend}, for a delayed message. */
  String trySendFor(String messageId, Instant due, long seconds) {
    return trySend(
        messageId,
        seconds,
        SystemProperties.newBuilder()
            .setMessageType(MessageType.DELAY)
            .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(due.getEpochSecond())));
  }

  boolean sends(String messageId) {
    return trySend(messageId).equals(Code.OK.name());
  }

  /** Starts a poll of a push consumer, whose leases the leader renews. The stream waits for it. */
  Stream<Message> poll(String group, long seconds) {
    var request =
        ReceiveMessageRequest.newBuilder()
            .setGroup(Resource.newBuilder().setName(group))
            .setMessageQueue(MessageQueue.newBuilder().setTopic(topic).setId(-1))
            .setFilterExpression(
                FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*"))
            .setBatchSize(32)
            .setAutoRenew(true)
            .setLongPollingTimeout(Duration.newBuilder().setSeconds(seconds));
    return Streams.stream(calls(seconds + ATTEMPT_SECONDS).receiveMessage(request.build()))
        .filter(ReceiveMessageResponse::hasMessage)
        .map(ReceiveMessageResponse::getMessage);
  }

  /** Whether one poll brings this message. */
  boolean receives(String group, String body) {
    try {
      return poll(group, 5).toList().stream()
          .anyMatch(message -> message.getBody().toStringUtf8().equals(body));
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** The ports in the route of the topic. */
  List<Integer> route() {
    var request = QueryRouteRequest.newBuilder().setTopic(topic).build();
    return ports(calls(30).queryRoute(request).getMessageQueues(0));
  }

  /** The ports in the assignment of a push consumer. */
  List<Integer> assignment(String group) {
    var request =
        QueryAssignmentRequest.newBuilder()
            .setTopic(topic)
            .setGroup(Resource.newBuilder().setName(group))
            .build();
    return ports(calls(30).queryAssignment(request).getAssignments(0).getMessageQueue());
  }

  private static List<Integer> ports(MessageQueue queue) {
    return queue.getBroker().getEndpoints().getAddressesList().stream()
        .map(address -> address.getPort())
        .toList();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Resolves a list of ports of this machine. */
  private static final class Ports extends NameResolverProvider {

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      List<EquivalentAddressGroup> addresses =
          Arrays.stream(target.getPath().substring(1).split(",", -1))
              .map(port ->
                  new EquivalentAddressGroup(
                      new InetSocketAddress(Node.HOST, Integer.parseInt(port))))
              .toList();
      return new NameResolver() {
        @Override
        public String getServiceAuthority() {
          return SCHEME;
        }

        @Override
        public void start(Listener2 listener) {
          listener.onResult(
              ResolutionResult.newBuilder()
                  .setAddressesOrError(StatusOr.fromValue(addresses))
                  .build());
        }

        @Override
        public void shutdown() {}
      };
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 0;
    }
  }
}
