package io.keelmq.broker.serve.rates;

import io.grpc.Status;
import io.keelmq.access.Meter;
import io.keelmq.access.Need;
import io.keelmq.access.QuotaKind;
import io.keelmq.access.Quotas;
import io.keelmq.v1.BookTurnRequest;
import io.keelmq.v1.BookTurnResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Lets this broker's deliveries to each limited group pass in the order of their arrival. It books
 * one turn at a time, and only for messages that are ready, so a broker with few messages takes
 * little of the rate. Thread-safe: the lines are owned by the timer.
 */
public final class ConsumeRates {
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record Delivery(long messages, long bytes, CompletableFuture<Boolean> passes) {}

  private final Quotas quotas;
  private final ScheduledExecutorService timer;
  private final Function<BookTurnRequest, CompletableFuture<BookTurnResponse>> book;
  private final Map<String, Line> lines = new HashMap<>();

  /**
   * @param timer has one thread
   * @param book calls the {@link TurnBook} of the first broker group's leader, with a time limit
   */
  public ConsumeRates(
      Quotas quotas,
      ScheduledExecutorService timer,
      Function<BookTurnRequest, CompletableFuture<BookTurnResponse>> book) {
    this.quotas = quotas;
    this.timer = timer;
    this.book = book;
  }

  /** Cheap. */
  public Rate of(String group) {
    return Rate.of(quotas, group);
  }

  /**
   * Waits for the turn of a delivery, which must not exceed the sizes of a turn.
   *
   * @return completes on the timer: with true if the messages may go, with false after the time
   */
  public CompletableFuture<Boolean> await(
      String group, long messages, long bytes, long waitMillis) {
    var delivery = new Delivery(messages, bytes, new CompletableFuture<>());
    later(0, () -> line(group).add(delivery, waitMillis));
    return delivery.passes();
  }

  /** Corrects a delivery that has passed with more messages than it announced, or with fewer. */
  public void correct(String group, long moreMessages) {
    if (moreMessages != 0 && of(group).isLimited()) {
      long nanos = Long.signum(moreMessages) * of(group).nanos(Math.abs(moreMessages), 0);
      later(0, () -> line(group).correct(nanos));
    }
  }

  private Line line(String group) {
    if (!lines.containsKey(group)) {
      lines.values().removeIf(line -> line.waiting.isEmpty() && !of(line.group).isLimited());
    }
    return lines.computeIfAbsent(group, Line::new);
  }

  private Future<?> later(long nanos, Runnable task) {
    try {
      return timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException stopping) {
      // The broker ends all calls that wait here.
      return CompletableFuture.failedFuture(stopping);
    }
  }

  /**
   * The waiting deliveries of one group. Each is an open pull or a planner, and those are limited.
   */
  private final class Line {
    final String group;
    final Set<Delivery> waiting = new LinkedHashSet<>();

    /**
     * Booked time that has come, and that no delivery has used. It is negative after a correction.
     */
    long creditNanos;

    boolean isBooking;

    Line(String group) {
      this.group = group;
    }

    void add(Delivery delivery, long waitMillis) {
      waiting.add(delivery);
      Future<?> timeout =
          later(
              TimeUnit.MILLISECONDS.toNanos(waitMillis),
              () -> {
                waiting.remove(delivery);
                delivery.passes().complete(false);
              });
      delivery.passes().thenRun(() -> timeout.cancel(false));
      advance();
    }

    void correct(long moreNanos) {
      creditNanos = Math.min(creditNanos - moreNanos, Math.max(creditNanos, Rate.TURN_NANOS));
      advance();
    }

    /** A turn goes to the deliveries that are first when it comes, so none is lost to a timeout. */
    private void advance() {
      Rate rate = of(group);
      var passing = new ArrayList<Delivery>();
      long neededNanos = 0;
      for (Delivery delivery : waiting) {
        long nanos = rate.nanos(delivery.messages(), delivery.bytes());
        if (neededNanos == 0 && (nanos <= creditNanos || !rate.isLimited())) {
          creditNanos -= nanos;
          passing.add(delivery);
        } else if (neededNanos == 0 || neededNanos + nanos <= Rate.TURN_NANOS) {
          neededNanos += Math.max(1, nanos);
        } else {
          break;
        }
      }
      passing.forEach(waiting::remove);
      if (neededNanos > 0 && !isBooking) {
        book(rate, neededNanos - creditNanos);
      }
      passing.forEach(delivery -> delivery.passes().complete(true));
    }

    private void book(Rate rate, long nanos) {
      isBooking = true;
      book.apply(BookTurnRequest.newBuilder().setConsumerGroup(group).setNanos(nanos).build())
          .exceptionally(ConsumeRates::withoutBook)
          .thenAccept(turn -> {
            if (turn.getWaitNanos() > 0) {
              countDelay();
            }
            later(turn.getWaitNanos(), () -> begin(rate, turn.getBooked() ? nanos : 0));
          });
    }

    /** Time that was booked at a lower rate would be a burst at the new one. */
    private void begin(Rate bookedAt, long nanos) {
      isBooking = false;
      creditNanos = bookedAt.equals(of(group)) ? creditNanos + nanos : 0;
      advance();
    }

    private void countDelay() {
      quotas.of(Need.GROUP + group).stream()
          .filter(meter -> meter.kind() != QuotaKind.CONNECTIONS)
          .forEach(Meter::countDelayed);
    }
  }

  /**
   * During an upgrade the leader may have no book. The guard of each broker still limits the group.
   */
  private static BookTurnResponse withoutBook(Throwable failure) {
    boolean isTooOld = Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED;
    return BookTurnResponse.newBuilder()
        .setBooked(isTooOld)
        .setWaitNanos(isTooOld ? 0 : RETRY_NANOS)
        .build();
  }
}
