package io.keelmq.edge;

import io.keelmq.access.Need;
import io.keelmq.tls.Identity;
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

  Refusal lacks(String what) {
    return new Refusal(
        Refusal.Kind.FORBIDDEN,
        "user %s at %s needs %s".formatted(name, from.getHostAddress(), what));
  }
}
