package io.keelmq.broker.operate.console;

import java.net.InetAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Where a request comes from. Not changed after its creation. */
record Visitor(InetAddress address, Map<String, String> headers) {
  /**
   * Has the token of the session, or any other text. There is no cookie, and another site cannot
   * set a header without a permission that the console never gives.
   */
  static final String SESSION_HEADER = "X-KeelMQ-Session";

  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");
  private static final Pattern IP_ADDRESS = Pattern.compile("\\d+(\\.\\d+){3}|\\[[0-9a-f:.]+]");

  String token() {
    return header(SESSION_HEADER);
  }

  boolean isFromOwnPage() {
    return !token().isEmpty() && Set.of("", "same-origin").contains(header("Sec-Fetch-Site"));
  }

  /**
   * Another site can point its own name at this broker, which would make the console a part of that
   * site.
   */
  boolean usesOwnName(String advertisedHost) {
    return host().equals("localhost")
        || host().equalsIgnoreCase(advertisedHost)
        || IP_ADDRESS.matcher(host()).matches();
  }

  /**
   * Whether the browser runs on the broker's machine, and not behind a proxy there. A proxy may add
   * no header and replace the host, but the browser's origin still has the proxy's address.
   */
  boolean isLocal() {
    return address.isLoopbackAddress()
        && LOOPBACK.matcher(host()).matches()
        && (!headers.containsKey("Origin")
            || LOOPBACK.matcher(hostIn(header("Origin").replaceFirst("^https?://", ""))).matches())
        && Stream.of("Forwarded", "X-Forwarded-For", "X-Real-IP", "Via")
            .noneMatch(headers::containsKey);
  }

  private String host() {
    return hostIn(header("Host"));
  }

  private static String hostIn(String hostAndPort) {
    return hostAndPort.replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
  }

  private String header(String name) {
    return headers.getOrDefault(name, "");
  }
}
