package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/** The connection of one client. Thread-safe; no call blocks. Equal only to itself. */
public interface Connection {

  InetSocketAddress remote();

  Optional<SSLSession> tls();

  /** Whether the client has come through an outer listener. */
  default boolean isOuter() {
    return false;
  }

  /** The thread that hands this connection's requests to their handlers, in their order. */
  ScheduledExecutorService loop();

  /** Whether the connection is open, and the client reads what it is sent. */
  boolean isWritable();

  /** Completes when the connection has closed, for any reason. */
  CompletionStage<Void> closed();

  /** This connection's one value of a type. The first call creates it. */
  <T> T attachment(Class<T> type, Supplier<T> create);

  /**
   * Sends a request to the client.
   *
   * @return fails with a {@link RemotingException} if the client does not answer in time
   */
  CompletableFuture<Answer> call(
      RequestCode code, Map<String, String> fields, ByteString body, Duration timeout);

  /**
   * Sends a request that the client does not answer.
   *
   * @return false if it was dropped, because the connection is not writable
   */
  boolean sendOneway(RequestCode code, Map<String, String> fields, ByteString body);

  /** Sends what is waiting, and resets the connection. */
  void close();
}
