package io.keelmq.server;

import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * The log of gRPC, which uses {@code java.util.logging}. By default gRPC logs every refused or
 * broken connection, which calls report anyway. Thread-safe.
 */
public final class GrpcLog {

  // Kept in fields, because the JDK can discard an unreferenced logger and its settings.
  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final Logger SERVER =
      Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler");
  private static final Logger CHANNELS = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  private GrpcLog() {}

  /** Logs only warnings and errors. Call it once, before the first channel or server. */
  public static void warningsOnly() {
    GRPC.setLevel(Level.WARNING);
    SERVER.setFilter(record -> !isAboutClosedStream(record));
    CHANNELS.setFilter(record -> !isAboutUnresolvedName(record));
  }

  /** In a container, a name often does not resolve until its server has started. */
  private static boolean isAboutUnresolvedName(LogRecord record) {
    return String.valueOf(record.getMessage()).contains("Failed to resolve name");
  }

  /**
   * gRPC writes a stack trace for each response whose caller has gone. That happens on an event
   * loop, and most often when the server is too slow already.
   */
  private static boolean isAboutClosedStream(LogRecord record) {
    return record.getThrown() instanceof Http2Exception.StreamException failure
        && failure.error() == Http2Error.STREAM_CLOSED;
  }
}
