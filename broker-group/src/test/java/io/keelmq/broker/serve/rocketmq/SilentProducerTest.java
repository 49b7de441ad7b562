package io.keelmq.broker.serve.rocketmq;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.SocketCluster;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.common.Observers;
import io.keelmq.rocketmq.v2.ClientType;
import io.keelmq.rocketmq.v2.Publishing;
import io.keelmq.rocketmq.v2.Settings;
import io.keelmq.rocketmq.v2.TelemetryCommand;
import io.keelmq.v1.GiveCheckRequest;
import io.keelmq.v1.SdkProducersGrpc;
import io.keelmq.v1.TransactionCheck;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each check that counts as received brings a half message closer to its rollback. */
class SilentProducerTest {

  private final SocketCluster cluster = new SocketCluster(1);
  private final EventLoopGroup transport =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final ManagedChannel channel =
      NettyChannelBuilder.forAddress("127.0.0.1", cluster.port(0))
          .eventLoopGroup(transport)
          .channelType(NioSocketChannel.class)
          .usePlaintext()
          .build();
  private final CompletableFuture<Void> silenceEnds = new CompletableFuture<>();

  @BeforeEach
  void connect() {
    cluster.createTopic("tx", TopicType.TRANSACTION, 1);
    var settings =
        Settings.newBuilder()
            .setClientType(ClientType.PRODUCER)
            .setPublishing(Publishing.newBuilder().addTopics(TestSdk.resource("tx")));
    new TestSdk(cluster, 0, "client")
        .asyncCalls(channel)
        .telemetry(Observers.of(command -> {}, failure -> {}, () -> {}))
        .onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
    cluster.runUntil(() -> isReceived("tx"));
  }

  @AfterEach
  void stop() {
    silenceEnds.complete(null);
    channel.shutdownNow();
    cluster.close();
    transport.shutdownGracefully();
  }

  @Test
  void aCheckOnAStreamThatOnlyLooksOpenIsNotReceived() {
    transport.execute(silenceEnds::join);

    assertFalse(isReceived("tx"));
  }

  @Test
  void aProducerReceivesChecksOnlyOfItsTopics() {
    assertFalse(isReceived("another"));
    assertTrue(isReceived("tx"));
  }

  private boolean isReceived(String topic) {
    var check =
        TransactionCheck.newBuilder()
            .setTopic(topic)
            .setHeldId("1-0")
            .setRecord(ApiCluster.run(topic, 0, "body").getRecords());
    return SdkProducersGrpc.newBlockingStub(cluster.channel(0))
        .withDeadline(cluster.deadline(60_000))
        .giveCheck(GiveCheckRequest.newBuilder().setClientId("client").setCheck(check).build())
        .getReceived();
  }
}
