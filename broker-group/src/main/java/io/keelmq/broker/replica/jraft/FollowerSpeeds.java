package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.entity.PeerId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/** How fast the other voters store entries, and how far they have applied them. Thread-safe. */
public final class FollowerSpeeds {

  /** The weight of an average against one new measurement. */
  private static final int INERTIA = 7;

  private static final class Voter {
    private final PeerId peer;
    private long nanos;
    private OptionalLong appliedIndex = OptionalLong.empty();

    Voter(PeerId peer) {
      this.peer = peer;
    }
  }

  /** By the text of the peer's id. */
  private Map<String, Voter> voters = Map.of();

  public synchronized void setVoters(List<PeerId> others) {
    voters =
        others.stream()
            .map(peer -> voters.getOrDefault(peer.toString(), new Voter(peer)))
            .collect(Collectors.toMap(voter -> voter.peer.toString(), Function.identity()));
  }

  /** A follower has stored the entries of a request after this time. */
  synchronized void measured(String peer, long nanos) {
    Voter voter = voters.get(peer);
    if (voter != null) {
      voter.nanos = voter.nanos == 0 ? nanos : (INERTIA * voter.nanos + nanos) / (INERTIA + 1);
    }
  }

  /** A follower has not answered for this time. It may never do so. */
  synchronized void missed(PeerId peer, long nanos) {
    Voter voter = voters.get(peer.toString());
    if (voter != null) {
      voter.nanos += nanos;
    }
  }

  synchronized void applied(String peer, OptionalLong index) {
    Voter voter = voters.get(peer);
    if (voter != null) {
      voter.appliedIndex = index;
    }
  }

  /** From the voter's last answer; empty if that did not have it. */
  synchronized OptionalLong appliedIndex(PeerId peer) {
    Voter voter = voters.get(peer.toString());
    return voter == null ? OptionalLong.empty() : voter.appliedIndex;
  }

  synchronized List<PeerId> fastestFirst() {
    return voters.values().stream()
        .sorted(Comparator.comparingLong(voter -> voter.nanos))
        .map(voter -> voter.peer)
        .toList();
  }
}
