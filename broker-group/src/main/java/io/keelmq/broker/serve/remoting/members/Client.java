package io.keelmq.broker.serve.remoting.members;

import io.keelmq.v1.ClientDetails;

/**
 * A process that has sent a heartbeat, and one of its connections. Immutable.
 *
 * @param host the IP address from which it connects
 * @param language such as {@code JAVA}
 * @param version RocketMQ's number of the client's release
 */
public record Client(String id, String host, int port, String language, int version) {

  /** The number of 4.0.0. Each later release, up to x.9.9, takes two: its snapshot and itself. */
  private static final int FOUR = 213;

  private static final int LAST = FOUR + 2 * 199;

  /** What operators see of it. */
  public ClientDetails details() {
    return ClientDetails.newBuilder()
        .setLanguage(language)
        .setVersion(release())
        .setAddress(host)
        .build();
  }

  /** Such as {@code 4.9.8}. Empty if it is unknown: other languages send a constant. */
  String release() {
    if (!language.equals("JAVA") || version < FOUR || version > LAST) {
      return "";
    }
    int digits = 400 + (version - FOUR + 1) / 2;
    return digits / 100 + "." + digits / 10 % 10 + "." + digits % 10;
  }
}
