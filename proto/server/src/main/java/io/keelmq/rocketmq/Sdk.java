package io.keelmq.rocketmq;

import java.util.Locale;

/** The official SDKs that need special treatment. */
public enum Sdk {
  /**
   * Joins the addresses of a route with commas into one channel target, hangs if the answer to its
   * settings arrives before it waits for it, and supports only exponential backoff.
   */
  NODE,
  /** Connects only to the first address of a route. */
  DOT_NET,
  /**
   * Python's SDK over TLS. It verifies certificates, and expects the joined addresses of a route as
   * the host name in them.
   */
  PYTHON_TLS,
  /** Sorts the addresses of a route as text, and connects to the first one that accepts. */
  PYTHON,

  /** Retries a failed start over the same telemetry stream. */
  JAVA,
  /** Treats an acknowledgement as successful, whatever the status in the answer. */
  GO,
  OTHER;

  /**
   * Detects the SDK by the metadata that it sends with each call.
   *
   * @param language {@code x-mq-language}; Node's SDK says HTTP
   * @param userAgent {@code user-agent}
   * @param tls whether the call came over TLS
   */
  public static Sdk of(String language, String userAgent, boolean tls) {
    String agent = userAgent.toLowerCase(Locale.ROOT);
    return switch (language.toUpperCase(Locale.ROOT)) {
      case "HTTP", "NODE_JS", "NODEJS", "NODE" -> NODE;
      case "DOT_NET", "DOTNET", "CSHARP" -> DOT_NET;
      case "JAVA" -> JAVA;
      case "GO", "GOLANG" -> GO;
      case "PYTHON" -> tls ? PYTHON_TLS : PYTHON;
      case "" -> ofAgent(agent);
      default -> OTHER;
    };
  }

  private static Sdk ofAgent(String agent) {
    if (agent.contains("grpc-node")) {
      return NODE;
    }
    return agent.contains("grpc-dotnet") ? DOT_NET : OTHER;
  }
}
