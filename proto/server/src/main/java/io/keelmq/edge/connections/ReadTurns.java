package io.keelmq.edge.connections;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets the busy connections of an event loop take turns at being read.
 *
 * <p>In each <i>round</i>, a loop reads every connection that has data, and only then writes
 * responses and runs timers. With hundreds of busy connections a round would take seconds, for
 * quiet clients and the broker's own calls too. So a busy connection that finds the round full
 * waits in a line, and each round reads only the first few of that line.
 *
 * <p>Thread-safe. Each line is owned by its loop.
 */
public final class ReadTurns {

  /**
   * About this many requests of busy connections are read in a round. A round then takes
   * milliseconds.
   */
  static final int REQUESTS_PER_ROUND = 256;

  /** Well below the 3 s after which RocketMQ's SDKs give a call up. */
  static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

  private final LongSupplier nanos;
  private final Map<EventLoop, Line> lines = new ConcurrentHashMap<>();

  public ReadTurns(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Counts a request of a busy connection. Call this on its loop.
   *
   * @return false if the line is so long that the request should be refused
   */
  public boolean count(Channel connection) {
    Reader reader = connection.pipeline().get(Reader.class);
    if (reader == null) {
      reader = new Reader(connection);
      connection.pipeline().addFirst(reader);
    }
    return lines.computeIfAbsent(connection.eventLoop(), Line::new).count(reader);
  }

  private final class Line {
    private final EventLoop loop;
    private final Queue<Reader> waiting = new ArrayDeque<>();
    private int inRound;
    private boolean isEndScheduled;
    private boolean isTooLong;

    Line(EventLoop loop) {
      this.loop = loop;
    }

    boolean count(Reader reader) {
      inRound++;
      if (reader.waits) {
        // The rest of its last read is still being parsed.
        reader.requests++;
      } else if (inRound > REQUESTS_PER_ROUND || !waiting.isEmpty()) {
        reader.pause(nanos.getAsLong());
        waiting.add(reader);
      }
      scheduleEnd();
      return !isTooLong;
    }

    private void scheduleEnd() {
      if (!isEndScheduled) {
        isEndScheduled = true;
        // A task that executes itself again would run again before the loop reads.
        var _ = loop.schedule(this::endRound, 0, TimeUnit.NANOSECONDS);
      }
    }

    private void endRound() {
      isEndScheduled = false;
      inRound = 0;
      int expected = 0;
      while (expected < REQUESTS_PER_ROUND && !waiting.isEmpty()) {
        Reader next = waiting.remove();
        expected += next.requests;
        next.resume();
      }
      isTooLong =
          !waiting.isEmpty()
              && nanos.getAsLong() - waiting.element().sinceNanos > LONGEST_WAIT.toNanos();
      if (!waiting.isEmpty()) {
        scheduleEnd();
      }
    }
  }

  /** The first handler of a connection that has been busy. */
  private static final class Reader extends ChannelOutboundHandlerAdapter {
    private final Channel connection;
    private boolean waits;
    private long sinceNanos;

    /** Since it was paused. Its next turn is expected to bring as many. */
    private int requests;

    Reader(Channel connection) {
      this.connection = connection;
    }

    void pause(long nowNanos) {
      waits = true;
      sinceNanos = nowNanos;
      requests = 1;
      connection.config().setAutoRead(false);
    }

    void resume() {
      waits = false;
      connection.config().setAutoRead(true);
    }

    /** Netty's handlers for HTTP/2 and TLS ask for the next read even when auto-read is off. */
    @Override
    public void read(ChannelHandlerContext context) {
      if (!waits) {
        context.read();
      }
    }
  }
}
