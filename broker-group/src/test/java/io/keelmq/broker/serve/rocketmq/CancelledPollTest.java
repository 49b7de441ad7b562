package io.keelmq.broker.serve.rocketmq;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.keelmq.broker.serve.api.testing.SocketCluster;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.Negotiators;
import io.keelmq.rocketmq.v2.ReceiveMessageRequest;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client drops a response that the broker has sent without an error. */
class CancelledPollTest {

  private final SocketCluster cluster = new SocketCluster(1);
  private final TestSdk sdk = new TestSdk(cluster, 0, "client");
  private final ManagedChannel slow =
      Grpc.newChannelBuilderForAddress(
              "127.0.0.1",
              cluster.port(0),
              Negotiators.with(
                  InsecureChannelCredentials.create(),
                  (connection, standard) -> new HeldWrites(standard.newHandler(connection))))
          .build();
  private volatile boolean holdsWrites;

  @AfterEach
  void stop() {
    slow.shutdownNow();
    cluster.close();
  }

  private static ReceiveMessageRequest.Builder renewed() {
    return TestSdk.receive("g", "t").clearInvisibleDuration().setAutoRenew(true);
  }

  private void pollSlowly() {
    sdk.asyncCalls(slow).receiveMessage(renewed().build(), new Discarded<>());
  }

  /**
   * The client gives a poll up, and a busy broker reads that only after it has sent messages. The
   * client still answers the ping that follows them.
   */
  @Test
  void onlyTheDroppedMessageComesAgain() {
    TestSdk.recordMembers(cluster, 1);
    cluster.createTopic("t", 1);
    sdk.asyncCalls().telemetry(new Discarded<>());
    sdk.send("t", "received");
    pollSlowly();
    cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() == 1);
    cluster.runUntil(() -> cluster.stats(0).parkedConsumers.sum() == 0);

    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.run(this::pollSlowly);
      cluster.runUntil(() -> cluster.stats(0).parkedConsumers.sum() == 1);
      holdsWrites = true;
    }
    sdk.send("t", "dropped");

    cluster.runUntil(() -> cluster.stats(0).disownedLeases.sum() > 0);
    cluster.group.passTime(Limits.MIN_INVISIBLE_MILLIS + 1);
    cluster.group.apply(TestCommands.advanceTime());
    assertEquals(List.of("dropped"), sdk.receive(renewed()).ids());
  }

  @Test
  void allMessagesOfALeaseComeAgainAfterTheConnectionBroke() {
    TestSdk.recordMembers(cluster, 1);
    cluster.createTopic("t", 1);
    sdk.asyncCalls().telemetry(new Discarded<>());
    List<String> ids = List.of("first", "second", "breaks");
    ids.forEach(id -> sdk.send("t", id));

    pollSlowly();
    cluster.runUntil(() -> cluster.stats(0).deliveredMessages.sum() == ids.size());

    var again = new HashSet<String>();
    while (again.size() < ids.size()) {
      List<String> some = sdk.receive(renewed()).ids();
      assertNotEquals(List.of(), some, "only these came again: " + again);
      again.addAll(some);
    }
  }

  /**
   * Keeps the client's frames back until the broker has sent the message "dropped", and closes the
   * connection at the message "breaks".
   */
  private final class HeldWrites extends ChannelDuplexHandler {
    private final ChannelHandler handshake;
    private final StringBuilder received = new StringBuilder();

    HeldWrites(ChannelHandler handshake) {
      this.handshake = handshake;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.pipeline().addAfter(context.name(), null, handshake);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
      if (!holdsWrites) {
        context.flush();
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      if (received.append(((ByteBuf) bytes).toString(ISO_8859_1)).indexOf("dropped") >= 0) {
        holdsWrites = false;
      }
      if (received.indexOf("breaks") >= 0) {
        ((ByteBuf) bytes).release();
        context.close();
      } else {
        context.fireChannelRead(bytes);
      }
    }
  }
}
