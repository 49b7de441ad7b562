package io.keelmq.remoting;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Makes a client ask another name server, which only a closed connection does. Thread-safe.
 *
 * <p>The start of a Java consumer fails if the connection closes during a query, but not if the
 * query gets an error. So Java clients get answers for a short time, and lose the connection then.
 */
public final class Dismissal {

  /** A client starts within this time, and polls much later. */
  private static final long GRACE_SECONDS = 5;

  private final Connection connection;
  private final AtomicBoolean pending = new AtomicBoolean();

  private Dismissal(Connection connection) {
    this.connection = connection;
  }

  public static Dismissal of(Connection connection) {
    return connection.attachment(Dismissal.class, () -> new Dismissal(connection));
  }

  /** Dismisses the client of a request that cannot be served, and returns what it should get. */
  public Answer refuse(Frame request, Answer error) {
    if (request.isFromJava()) {
      closeSoon();
      return error;
    }
    connection.close();
    return Answer.SILENCE;
  }

  public void closeSoon() {
    if (!pending.getAndSet(true)) {
      try {
        connection.loop().schedule(connection::close, GRACE_SECONDS, TimeUnit.SECONDS);
      } catch (RejectedExecutionException e) {
        connection.close();
      }
    }
  }

  /** While the close is pending, a request must not wait, or the close would hit it. */
  public boolean isPending() {
    return pending.get();
  }
}
