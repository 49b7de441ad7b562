package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.Event;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * What the clients of a process saw, in order: a file of small records, written during the run and
 * read afterwards as a stream.
 *
 * <p>Thread-safe: the lock guards the file, and keeps events of one thread and their effects on
 * others in the order in which they happened. Across processes, the shared monotonic clock does
 * that: {@link #replayAll} merges their files.
 */
public final class History implements AutoCloseable {

  private static final int BUFFER_BYTES = 256 * 1024;

  private final Path file;
  private final LongSupplier nanoClock;
  private final OutputStream out;
  private final ByteArrayOutputStream record = new ByteArrayOutputStream(128);
  private boolean closed;

  private History(Path file, LongSupplier nanoClock, OutputStream out) {
    this.file = file;
    this.nanoClock = nanoClock;
    this.out = out;
  }

  public static History create(Path file, LongSupplier nanoClock) throws IOException {
    return new History(
        file, nanoClock, new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES));
  }

  /**
   * For a process that will be killed: each event is one write, which the kernel has received
   * before the call returns.
   */
  static History createUnbuffered(Path file, LongSupplier nanoClock) throws IOException {
    return new History(file, nanoClock, Files.newOutputStream(file));
  }

  /**
   * Records an event that happens now.
   *
   * @param happens creates the event from its time in nanoseconds
   */
  public synchronized void add(LongFunction<Event> happens) {
    if (closed) {
      return;
    }
    try {
      record.reset();
      // The clock is read under the lock, so that times never decrease within the file.
      EventCodec.write(happens.apply(nanoClock.getAsLong()), new DataOutputStream(record));
      record.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  /** Reads the events so far, in order, also while more are written. */
  public void replay(Consumer<Event> to) {
    synchronized (this) {
      try {
        if (!closed) {
          out.flush();
        }
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write " + file, e);
      }
    }
    replayAll(List.of(file), to);
  }

  /** Stops recording: a send that ends later has no end in the history. Idempotent. */
  public synchronized void seal() {
    if (!closed) {
      closed = true;
      try {
        out.close();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write " + file, e);
      }
    }
  }

  @Override
  public void close() {
    seal();
  }

  /**
   * Reads the events of several files in the order of their times; at equal times, those of the
   * earlier file come first.
   */
  public static void replayAll(List<Path> files, Consumer<Event> to) {
    var open = new ArrayList<Source>();
    try {
      var heads =
          new PriorityQueue<Source>(
              Comparator.<Source>comparingLong(source -> source.head.nanos())
                  .thenComparingInt(source -> source.number));
      for (Path file : files) {
        var source = new Source(file, open.size());
        open.add(source);
        if (source.advance()) {
          heads.add(source);
        }
      }
      while (!heads.isEmpty()) {
        Source first = heads.remove();
        to.accept(first.head);
        if (first.advance()) {
          heads.add(first);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + files, e);
    } finally {
      open.forEach(Source::close);
    }
  }

  /** One file that is being read. */
  private static final class Source {
    private final int number;
    private final DataInputStream in;
    private Event head;

    Source(Path file, int number) throws IOException {
      this.number = number;
      this.in =
          new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES));
    }

    boolean advance() throws IOException {
      int type = in.read();
      if (type < 0) {
        return false;
      }
      try {
        head = EventCodec.read(type, in);
        return true;
      } catch (EOFException e) {
        // The process was killed during a write, so the event had not happened yet.
        return false;
      }
    }

    void close() {
      try {
        in.close();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot close a history", e);
      }
    }
  }
}
