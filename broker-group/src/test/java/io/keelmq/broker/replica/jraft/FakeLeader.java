package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.testing.Progress;
import java.util.concurrent.CompletableFuture;

/** Sends requests to a follower as a leader elected in a later term does. Not thread-safe. */
final class FakeLeader implements AutoCloseable {

  private static final int RPC_MILLIS = 30_000;

  private final TestLoop loop = new TestLoop();
  private final String group;
  private final String self;
  private final String follower;
  private final long term;
  private final PeerConnection connection;

  FakeLeader(String group, Member self, RaftReplica follower, long term) {
    this.group = group;
    this.self = self.raftAddress() + ":" + self.incarnation();
    this.follower = follower.status().peerId();
    this.term = term;
    Endpoint endpoint = JRaftUtils.getPeerId(this.follower).getEndpoint();
    this.connection = loop.to(endpoint, System::nanoTime);
    // Requests that wait for the first connection may change their order.
    Progress.untilTrue(
        () -> ask(PeerCalls.PING, RPC_MILLIS).handle((answer, failure) -> failure == null).join(),
        () -> "no connection to " + endpoint);
  }

  /**
   * A request with one entry for each term. An entry's data is one byte: the last digit of its
   * index. Without terms, the request is a probe.
   */
  static AppendEntriesRequest.Builder entries(long previous, long previousTerm, long... terms) {
    var request =
        AppendEntriesRequest.newBuilder().setPrevLogIndex(previous).setPrevLogTerm(previousTerm);
    var data = new StringBuilder();
    for (int i = 0; i < terms.length; i++) {
      request.addEntries(
          EntryMeta.newBuilder()
              .setTerm(terms[i])
              .setType(EntryType.ENTRY_TYPE_DATA)
              .setDataLen(1));
      data.append((previous + 1 + i) % 10);
    }
    return request.setData(ByteString.copyFromUtf8(data.toString()));
  }

  private AppendEntriesRequest request(long previous, long previousTerm, long... terms) {
    return entries(previous, previousTerm, terms)
        .setGroupId(group)
        .setServerId(self)
        .setPeerId(follower)
        .setTerm(term)
        .setCommittedIndex(0)
        .build();
  }

  AppendEntriesResponse send(long previous, long previousTerm, long... terms) throws Exception {
    return (AppendEntriesResponse) answer(RPC_MILLIS, previous, previousTerm, terms);
  }

  /** Sends a probe that matches every log. */
  AppendEntriesResponse probeWithin(int millis) throws Exception {
    return (AppendEntriesResponse) answer(millis, 0, 0);
  }

  int refusal(long previous, long previousTerm, long... terms) throws Exception {
    return ((ErrorResponse) answer(RPC_MILLIS, previous, previousTerm, terms)).getErrorCode();
  }

  private Object answer(int millis, long previous, long previousTerm, long... terms)
      throws Exception {
    return ask(request(previous, previousTerm, terms), millis).get();
  }

  /** A request for a pre-vote, from a candidate whose log is longer than any other. */
  RequestVoteRequest preVote(long nextTerm) {
    return RequestVoteRequest.newBuilder()
        .setGroupId(group)
        .setServerId(self)
        .setPeerId(follower)
        .setPreVote(true)
        .setTerm(nextTerm)
        .setLastLogTerm(term)
        .setLastLogIndex(1)
        .build();
  }

  boolean isGranted(RequestVoteRequest request) throws Exception {
    return ((RequestVoteResponse) ask(request, RPC_MILLIS).get()).getGranted();
  }

  /** Sends entries and returns a future of the answer. */
  CompletableFuture<Object> sendLater(long previous, long previousTerm, long... terms) {
    return ask(request(previous, previousTerm, terms), RPC_MILLIS)
        .exceptionally(failure -> failure);
  }

  /** Sends this many probes without waiting for answers. */
  void burst(int probes) {
    AppendEntriesRequest probe = request(0, 0);
    for (int i = 0; i < probes; i++) {
      ask(probe, RPC_MILLIS);
    }
  }

  private CompletableFuture<Object> ask(Message request, int millis) {
    var reply = new PeerCalls.Reply();
    connection.send(request, reply, millis);
    return reply;
  }

  /** Closes the connection, as the end of the process would. */
  @Override
  public void close() {
    connection.close();
    loop.close();
  }
}
