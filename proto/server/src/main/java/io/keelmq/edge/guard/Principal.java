package io.keelmq.edge.guard;

import io.keelmq.access.Need;
import io.keelmq.common.ResourceNames;
import io.keelmq.server.tls.Identity;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;

/**
 * The caller of one call. Immutable.
 *
 * @param name of the user, also if a member forwards its call; empty if there is none
 * @param account present for a user
 * @param certificate of the connection
 */
record Principal(
    Kind kind,
    String name,
    InetAddress from,
    Optional<Account> account,
    Optional<Identity> certificate) {

  /** The source of a copy that a client has sent, or whose topic is deleted. */
  static final String UNKNOWN_SOURCE = "";

  enum Kind {
    CLIENT,
    /** A broker that acts for a user of its console. */
    CONSOLE,
    /** A broker or name server. It has checked the calls that it forwards. */
    MEMBER
  }

  boolean isRestricted() {
    return account.isPresent() && !account.get().isSuper();
  }

  boolean may(Need need) {
    return account.isEmpty() || account.get().may(need, from);
  }

  void require(Need need) throws Refusal {
    if (!may(need)) {
      throw lacks(need.toString());
    }
  }

  /** Whether the caller may see the bodies of a topic where they appear outside of it. */
  boolean mayGetBodiesOf(String topic) {
    return may(Need.topic(topic, Action.SUB, Action.GET).unlessDenied(Action.SUB));
  }

  /**
   * Whether the caller may see the body of a dead letter or retry. If its source is unknown, the
   * caller must be denied no topic, and be able to read all topics or to consume for the group.
   *
   * @param copies the topics of dead letters and retries that the request has named
   */
  boolean mayGetBodyFrom(String source, Set<String> copies) {
    if (!isRestricted()) {
      return true;
    }
    if (!isUnknown(source)) {
      return mayGetBodiesOf(source);
    }
    return !account.orElseThrow().rights().denySubOnSomeTopic(from)
        && (mayGetBodiesOf("*") || copies.stream().allMatch(this::mayConsumeForGroupOf));
  }

  void requireBodyFrom(String source, Set<String> copies) throws Refusal {
    if (!mayGetBodyFrom(source, copies)) {
      throw lacks(
          isUnknown(source)
              ? "Sub on the consumer group, and rules that deny Sub on no topic, because the source of a dead letter or retry is unknown"
              : "Sub on " + Need.TOPIC + source + ", which a dead letter or retry comes from");
    }
  }

  /** The name of the group follows {@code %DLQ%} or {@code %RETRY%}. */
  private boolean mayConsumeForGroupOf(String copies) {
    return may(Need.group(copies.substring(copies.indexOf('%', 1) + 1), Action.SUB));
  }

  /** A copy of a copy does not name the topic to which its body was first sent. */
  private static boolean isUnknown(String source) {
    return source.equals(UNKNOWN_SOURCE) || ResourceNames.hasCopies(source);
  }

  Refusal lacks(String what) {
    return new Refusal(
        Refusal.Kind.FORBIDDEN,
        "user %s at %s needs %s".formatted(name, from.getHostAddress(), what));
  }
}
