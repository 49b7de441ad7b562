package io.keelmq.bench.load;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.common.UnreadResponses;
import io.keelmq.local.Node;

/** Plain gRPC connections to one node. Stateless. */
public final class Connections {

  private static final int MAX_INBOUND_BYTES = 16 << 20;

  /**
   * The receive window of a connection whose owner does not read; small, because there are many.
   */
  private static final int WINDOW_BYTES = 64 << 10;

  private Connections() {}

  /** Opens a separate connection, like a separate client process. */
  public static ManagedChannel to(Node node) {
    return NettyChannelBuilder.forAddress(Node.HOST, node.clientPort())
        .usePlaintext()
        .directExecutor()
        .intercept(new UnreadResponses())
        .flowControlWindow(WINDOW_BYTES)
        .maxInboundMessageSize(MAX_INBOUND_BYTES)
        .disableRetry()
        .build();
  }
}
