package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.lang.reflect.Field;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class GrpcLogTest {

  @Test
  void aResponseToAClosedStreamIsNotLogged() throws Exception {
    assertFalse(isLogged(Http2Error.STREAM_CLOSED));
  }

  @Test
  void otherErrorsOfAStreamAreLogged() throws Exception {
    assertTrue(isLogged(Http2Error.PROTOCOL_ERROR));
  }

  /** Uses gRPC's own logger, so that the test fails if a new version renames it. */
  private static boolean isLogged(Http2Error error) throws ReflectiveOperationException {
    GrpcLog.warningsOnly();
    Field field =
        Class.forName(NettyServerBuilder.class.getPackageName() + ".NettyServerHandler")
            .getDeclaredField("logger");
    field.setAccessible(true);
    var logger = (Logger) field.get(null);
    var record = new LogRecord(Level.WARNING, "Stream Error");
    record.setThrown(Http2Exception.streamError(3, error, "a stream has failed"));

    return logger.isLoggable(record.getLevel())
        && (logger.getFilter() == null || logger.getFilter().isLoggable(record));
  }
}
