package io.keelmq.edge.guard;

import io.keelmq.access.Need;
import io.keelmq.remoting.Permit;
import io.keelmq.remoting.RequestCode;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.Set;

/**
 * Judges the caller of a Remoting request by the rights that its user has now. Thread-safe.
 *
 * @param copies the topics of retries or dead letters that the request names; complete before its
 *     handler runs
 */
record FramePermit(
    FrameGuard guard,
    RequestCode code,
    Principal caller,
    CallQuotas quotas,
    FrameRefusals refusals,
    Set<String> copies)
    implements Permit {

  private interface Check {
    void run(Principal current) throws Refusal;
  }

  @Override
  public String user() {
    return caller.name();
  }

  @Override
  public boolean may(Need need) {
    return passes(current -> current.require(need));
  }

  @Override
  public void require(Need need) {
    enforce(current -> current.require(need));
  }

  @Override
  public boolean mayGetBodyFrom(String topic) {
    return passes(current -> current.requireBodyFrom(topic, copies));
  }

  @Override
  public void requireBodyFrom(String topic) {
    enforce(current -> current.requireBodyFrom(topic, copies));
  }

  @Override
  public long allowedMessages() {
    return quotas.allowedMessages();
  }

  @Override
  public void delivered(long messages, long bytes) {
    if (messages > 0) {
      quotas.received(messages, bytes);
    }
  }

  @Override
  public void inflated(String topic, long moreBytes) {
    quotas.sentMore(Need.TOPIC + topic, moreBytes);
  }

  @Override
  public void changed(String what) {
    new AuditedCall(guard.security.audit(), caller, FrameRules.nameOf(code), what).end("OK");
  }

  @Override
  public void ignored(Cause cause, String topic, String group, String reason) {
    refusals.add(cause, topic, group, reason);
  }

  private boolean passes(Check check) {
    try {
      run(check);
      return true;
    } catch (Refusal why) {
      return false;
    }
  }

  private void enforce(Check check) {
    try {
      run(check);
    } catch (Refusal why) {
      why.audit(guard.security.audit(), caller.name(), caller.from(), FrameRules.nameOf(code));
      throw why.toRemoting();
    }
  }

  private void run(Check check) throws Refusal {
    if (caller.account().isPresent()) {
      check.run(guard.authentication.renew(caller));
    }
  }
}
