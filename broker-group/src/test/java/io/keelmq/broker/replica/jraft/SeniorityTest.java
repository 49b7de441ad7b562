package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SeniorityTest {

  private static final LogId OWN = new LogId(10, 4);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration YOUNG = Duration.ofSeconds(5);

  private long now = -7;
  private final Seniority seniority = new Seniority(() -> now);

  @Test
  void precedesACandidateThatHasJustStarted() {
    pass(Duration.ofHours(1));

    assertTrue(claims(preVote(5, OWN), YOUNG));
  }

  @Test
  void yieldsToALongerLog() {
    pass(Duration.ofHours(1));

    assertFalse(claims(preVote(5, new LogId(11, 4)), YOUNG));
    assertFalse(claims(preVote(6, new LogId(9, 5)), YOUNG));
  }

  @Test
  void replicasThatStartedTogetherAreEquals() {
    pass(YOUNG.plus(Seniority.TOGETHER));
    assertFalse(claims(preVote(5, OWN), YOUNG));

    pass(Duration.ofMillis(1));
    assertTrue(claims(preVote(5, OWN), YOUNG));
  }

  @Test
  void replicasThatHaveRunForAWhileAreEquals() {
    pass(Duration.ofDays(100));

    assertFalse(claims(preVote(5, OWN), Seniority.STARTING));
  }

  @Test
  void aCandidateOfAnEarlierVersionIsAnEqual() {
    pass(Duration.ofHours(1));

    assertFalse(seniority.claimsPrecedence(preVote(5, OWN), OWN, TIMEOUT.toMillis()));
  }

  @Test
  void thePrecedenceLastsHalfATimeoutInEachTerm() {
    pass(Duration.ofHours(1));
    assertTrue(claims(preVote(5, OWN), YOUNG));
    pass(TIMEOUT.dividedBy(2).minusNanos(1));
    assertTrue(claims(preVote(5, OWN), YOUNG));

    pass(Duration.ofNanos(1));

    assertFalse(claims(preVote(5, OWN), YOUNG));
    assertFalse(claims(preVote(4, OWN), YOUNG));
    assertTrue(claims(preVote(6, OWN), YOUNG));
  }

  private void pass(Duration time) {
    now += time.toNanos();
  }

  private boolean claims(RequestVoteRequest preVote, Duration uptime) {
    return seniority.claimsPrecedence(
        RequestNotes.withCandidateState(preVote, Set.of(), uptime.toMillis()),
        OWN,
        TIMEOUT.toMillis());
  }

  private static RequestVoteRequest preVote(long term, LogId last) {
    return RequestVoteRequest.newBuilder()
        .setGroupId("g0")
        .setServerId("candidate")
        .setPeerId("voter")
        .setPreVote(true)
        .setTerm(term)
        .setLastLogTerm(last.getTerm())
        .setLastLogIndex(last.getIndex())
        .build();
  }
}
