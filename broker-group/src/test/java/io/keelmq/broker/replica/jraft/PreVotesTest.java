package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class PreVotesTest {

  private long now;
  private final PreVotes atA = new PreVotes(() -> now);
  private final PreVotes atB = new PreVotes(() -> now);
  private final RequestVoteRequest ofA = request("a", 5, 10);
  private final RequestVoteRequest ofB = request("b", 5, 10);

  private static RequestVoteRequest request(String node, long term, long lastIndex) {
    return RequestVoteRequest.newBuilder()
        .setGroupId("g0")
        .setServerId(node)
        .setPeerId("peer")
        .setPreVote(true)
        .setTerm(term)
        .setLastLogTerm(4)
        .setLastLogIndex(lastIndex)
        .build();
  }

  @Test
  void ofTwoThatGrantEachOtherOnlyOneStands() {
    assertTrue(atA.mayGrant(ofB));
    assertTrue(atB.mayGrant(ofA));

    assertEquals(List.of(true, false), List.of(atA.mayCount(ofA), atB.mayCount(ofB)));
  }

  @Test
  void aReplicaThatIsAboutToStandGrantsNothing() {
    assertTrue(atA.mayGrant(ofB));
    assertTrue(atB.mayCount(ofB));

    assertFalse(atB.mayGrant(ofA));
  }

  @Test
  void theLongerLogWins() {
    assertTrue(atA.mayGrant(request("b", 5, 11)));

    assertFalse(atA.mayCount(ofA));
  }

  @Test
  void aRivalThatDoesNotStandIsForgotten() {
    assertTrue(atB.mayGrant(ofA));

    now += PreVotes.YIELD_NANOS;

    assertTrue(atB.mayCount(ofB));
  }

  @Test
  void theNextTermStartsAgain() {
    assertTrue(atB.mayGrant(ofA));

    assertTrue(atB.mayCount(request("b", 6, 10)));
  }
}
