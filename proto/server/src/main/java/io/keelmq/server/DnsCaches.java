package io.keelmq.server;

import java.security.Security;

/**
 * Shortens the time for which a program remembers host names. A container returns under another
 * address, and both the JDK and gRPC would use the old one for 30 s. Stateless.
 */
public final class DnsCaches {

  private static final String FOUND = "networkaddress.cache.ttl";
  private static final String NOT_FOUND = "networkaddress.cache.negative.ttl";

  private DnsCaches() {}

  /** Call it before the first lookup. The operator's system properties keep their effect. */
  public static void shorten() {
    String seconds = System.getProperty(FOUND, System.getProperty("sun.net.inetaddr.ttl", "1"));
    // The JDK reads security properties, and gRPC a system property of the same name.
    Security.setProperty(FOUND, seconds);
    System.setProperty(FOUND, seconds);
    Security.setProperty(NOT_FOUND, System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
  }
}
