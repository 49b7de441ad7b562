package io.keelmq.broker.replica.jraft;

import com.alipay.remoting.rpc.RpcClient;
import com.alipay.sofa.jraft.util.Endpoint;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.Unreachable;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.membership.PeerPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The Raft connections of one node. Those to voters stay open, also between followers, so that an
 * election waits for no handshake. Thread-safe; no call blocks.
 */
public final class PeerConnections {

  private static final long UNUSED_NANOS = TimeUnit.MINUTES.toNanos(1);

  final RpcClient bolt = new RpcClient();

  private final Map<Endpoint, PeerConnection> peers = new ConcurrentHashMap<>();
  private final PeerPolicy policy;
  private final LongSupplier nanos;
  private volatile List<Voter> voters = List.of();
  private volatile boolean closed;

  private record Voter(Member member, PeerConnection connection) {}

  PeerConnections(PeerPolicy policy, LongSupplier nanos) {
    this.policy = policy;
    this.nanos = nanos;
  }

  PeerConnection to(Endpoint peer) {
    PeerConnection connection =
        peers.computeIfAbsent(
            peer, same -> new PeerConnection(bolt, peer.toString(), policy, nanos));
    if (closed) {
      connection.close();
    }
    return connection;
  }

  /** Sets the other voters, and closes the connections to members that have left. */
  public void keep(List<Member> others) {
    voters =
        others.stream()
            .map(member -> new Voter(member, to(ReplicaIdentity.peerId(member).getEndpoint())))
            .toList();
    reconnect();
    peers.forEach(
        (peer, connection) -> {
          if (connection.unusedNanos() > UNUSED_NANOS && peers.remove(peer, connection)) {
            connection.close();
          }
        });
  }

  /** Connects to the voters that have no connection. Call it several times a second. */
  public void reconnect() {
    voters.forEach(voter -> voter.connection().check());
  }

  public List<Unreachable> unreachable() {
    return voters.stream()
        .filter(voter -> voter.connection().isUnreachable())
        .map(Voter::member)
        .map(member -> new Unreachable(member.node(), Unreachable.Port.RAFT, member.raftAddress()))
        .toList();
  }

  void close() {
    closed = true;
    peers.values().forEach(PeerConnection::close);
  }
}
