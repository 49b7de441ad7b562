package io.keelmq.edge.guard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.net.InetAddresses;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.rocketmq.v2.ListMessageRequest;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.GetOffsetsRequest;
import io.keelmq.v1.ListReplicasRequest;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.StreamsGrpc;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares decisions with those of RocketMQ's ACL 2.0. There, the most specific rule that has any
 * of a request's actions decides. RocketMQ does not run here: its column follows from reading
 * AclAuthorizationHandler and DefaultAuthorizationContextBuilder of version 5.
 *
 * <p>A rule is written {@code +RESOURCE ACTIONS [ADDRESSES]}, or with a minus to deny. Each request
 * comes from 10.0.0.7, and names the topic pay-eu and the group ledger.
 */
class RocketmqAclTest {

  private static final InetAddress FROM = InetAddresses.forString("10.0.0.7");
  private static final String TOPIC = "pay-eu";
  private static final String GROUP = "ledger";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # rules                                          | request | both allow
          +Topic:other All                                 | send    | false
          +Topic:pay-eu Pub                                | send    | true
          +Topic:pay-eu Sub                                | send    | false
          +Group:pay-eu All                                | send    | false
          +* All; -Topic:* Pub                             | send    | false
          -Topic:* Pub; +Topic:pay-* Pub                   | send    | true
          +Topic:pay* Pub; -Topic:pay-* Pub                | send    | false
          -Topic:pay-eu* Pub; +Topic:pay-eu Pub            | send    | true
          +* All; -Topic:pay-eu Sub                        | send    | true
          +Topic:pay-eu Pub 10.0.0.0/24                    | send    | true
          +Topic:pay-eu Pub 10.0.1.0/24                    | send    | false
          +* All; -Topic:pay-eu Pub 10.0.1.0/24            | send    | true
          +Topic:pay-eu Sub                                | receive | false
          +Topic:pay-eu Sub; +Group:ledger Sub             | receive | true
          +* All; -Group:ledger Sub                        | receive | false
          +Topic:pay-eu Pub                                | route   | true
          +* All; -Topic:pay-eu All                        | route   | false
          +Topic:pay-eu Get                                | search  | true
          +Topic:pay-eu Sub                                | search  | true
          +Topic:pay-eu Pub                                | search  | false
          +Topic:* All; -Topic:pay-eu Pub,Sub              | search  | false
          +Topic:* All; -Topic:pay-eu Get                  | search  | false
          +Topic:* All; -Topic:pay-eu Pub                  | search  | true
          +Topic:* All; -Topic:pay-eu Sub 10.0.1.0/24      | search  | true
          -Topic:* Sub; +Topic:pay-eu Sub                  | search  | true
          +* Sub                                           | commit  | true
          +* Update                                        | commit  | true
          +* Get                                           | commit  | false
          +* All; -Topic:pay-eu Sub                        | commit  | false
          +* All; -Group:ledger Sub                        | commit  | false
          +* Get                                           | offsets | true
          +* All; -Topic:pay-eu Sub,Get                    | offsets | false
          +Cluster:* Get                                   | cluster | true
          +Topic:* All                                     | cluster | false
          """)
  void decidesAsRocketmq(String rules, String request, boolean allowed) {
    assertEquals(allowed, allows(rules, request));
  }

  /** docs/security.md lists these. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # rules                                          | request | only KeelMQ allows
          # A deny of Sub guards the bodies, also against a more specific rule for Get or Update.
          -Topic:* Sub; +Topic:pay-eu Get                  | search  | false
          +Group:* Sub; -Topic:* Sub; +Topic:pay-eu Update | commit  | false
          # So does a deny of Get against a more specific rule for Sub.
          -Topic:* Get; +Topic:pay-eu Sub                  | search  | false
          # A producer that must not consume still finds the topic.
          +* All; -Topic:pay-eu Sub                        | route   | true
          # So does a user who may only look at it.
          +Topic:pay-eu Get                                | route   | true
          # A consumer that must not change the topic still commits.
          +* All; -Topic:pay-eu Update                     | commit  | true
          # Monitoring sees offsets without the right to consume.
          +* Get; -Topic:* Sub                             | offsets | true
          # A cluster has no name in rules.
          +Cluster:another Get                             | cluster | true
          """)
  void decidesOtherwiseOnPurpose(String rules, String request, boolean allowed) {
    assertEquals(allowed, allows(rules, request));
  }

  private static boolean allows(String rules, String request) {
    var rights = new Rights(Stream.of(rules.split("; ", -1)).map(RocketmqAclTest::rule).toList());
    return needs(request).rights.stream().allMatch(need -> rights.allow(need, FROM));
  }

  private static AccessRule rule(String text) {
    List<String> parts = List.of(text.substring(1).split(" ", -1));
    return Rights.checked(
        AccessRule.newBuilder()
            .setDeny(text.startsWith("-"))
            .setResource(parts.get(0))
            .addAllActions(Stream.of(parts.get(1).split(",", -1)).map(Need::action).toList())
            .addAllSourceIps(parts.subList(2, parts.size()))
            .build());
  }

  private static Needs needs(String request) {
    Resource topic = Resource.newBuilder().setName(TOPIC).build();
    return switch (request) {
      case "send" -> needs(StreamsGrpc.getSendMethod(), SendRequest.newBuilder().setTopic(TOPIC));
      case "receive" ->
          needs(
              MessagingServiceGrpc.getReceiveMessageMethod(),
              ReceiveMessageRequest.newBuilder()
                  .setGroup(Resource.newBuilder().setName(GROUP))
                  .setMessageQueue(MessageQueue.newBuilder().setTopic(topic)));
      case "route" ->
          needs(
              MessagingServiceGrpc.getQueryRouteMethod(),
              QueryRouteRequest.newBuilder().setTopic(topic));
      case "search" ->
          needs(
              io.keelmq.rocketmq.v2.AdminGrpc.getQueryMessageMethod(),
              ListMessageRequest.newBuilder().setTopic(topic));
      case "commit" ->
          needs(
              AdminGrpc.getCommitOffsetsMethod(),
              CommitOffsetsRequest.newBuilder().setConsumerGroup(GROUP).setTopic(TOPIC));
      case "offsets" ->
          needs(
              AdminGrpc.getGetOffsetsMethod(),
              GetOffsetsRequest.newBuilder().setConsumerGroup(GROUP).setTopic(TOPIC));
      case "cluster" -> needs(AdminGrpc.getListReplicasMethod(), ListReplicasRequest.newBuilder());
      default -> throw new IllegalArgumentException(request);
    };
  }

  private static Needs needs(MethodDescriptor<?, ?> method, Message.Builder request) {
    var needs = new Needs(resource -> List.of(NameScope.GLOBAL));
    AccessRules.of(method.getFullMethodName()).needs().accept(request.build(), needs);
    return needs;
  }
}
