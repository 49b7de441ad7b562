package io.keelmq.edge.guard;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.common.ResourceNames;
import io.keelmq.server.tls.Identity;
import java.net.InetAddress;
import java.util.Optional;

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

  /** Whether a rule keeps the bodies of a topic from the caller, also where they are copied. */
  boolean isDeniedBodiesOf(String topic) {
    if (!isRestricted()) {
      return false;
    }
    Rights rights = account.orElseThrow().rights();
    return isUnknown(topic) ? rights.denySubOnSomeTopic(from) : rights.denySub(topic, from);
  }

  /** For a dead letter or a retry. */
  void requireBodyFrom(String source) throws Refusal {
    if (isDeniedBodiesOf(source)) {
      throw lacks(
          isUnknown(source)
              ? "rules that deny Sub on no topic, because the source of a dead letter or retry is unknown"
              : "Sub on " + Need.TOPIC + source + ", which a dead letter or retry comes from");
    }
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
