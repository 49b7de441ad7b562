package io.keelmq.nameserver;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.stub.MetadataUtils;
import io.keelmq.common.HostPort;
import io.keelmq.edge.connections.ReplicaChannels;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.rocketmq.Caller;
import io.keelmq.server.Scheduler;

/**
 * Connections to replicas. A forwarded call carries the headers of its original caller.
 * Thread-safe.
 */
final class BrokerChannels implements AutoCloseable {

  private static final int MAX_CHANNELS = 64;

  private final ReplicaChannels channels;
  private final MemberCalls memberCalls;

  /**
   * @param memberCalls proves to the replicas that a call comes from this name server
   */
  BrokerChannels(MemberCalls memberCalls, Scheduler scheduler) {
    this.memberCalls = memberCalls;
    this.channels =
        new ReplicaChannels(
            MAX_CHANNELS, "the name server stops", memberCalls.credentials(), scheduler);
  }

  /** Throws IllegalStateException after {@link #close}. */
  Channel to(HostPort address, Caller caller) {
    return ClientInterceptors.intercept(
        channels.to(address.toString()),
        memberCalls,
        MetadataUtils.newAttachHeadersInterceptor(caller.onward()));
  }

  /** For the name server's own calls. Throws IllegalStateException after {@link #close}. */
  Channel to(HostPort address) {
    return ClientInterceptors.intercept(channels.to(address.toString()), memberCalls);
  }

  @Override
  public void close() {
    channels.close();
  }
}
