package io.keelmq.server;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The log level of gRPC, which logs through {@code java.util.logging}. At its default level gRPC
 * logs every refused or broken connection, which calls report anyway. Thread-safe.
 */
public final class GrpcLog {

  /** Kept in a field, because the JDK can discard an unreferenced logger and its level. */
  private static final Logger GRPC = Logger.getLogger("io.grpc");

  private GrpcLog() {}

  /** Logs only warnings and errors. Call it once, before the first channel or server. */
  public static void warningsOnly() {
    GRPC.setLevel(Level.WARNING);
  }
}
