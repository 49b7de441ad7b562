package io.keelmq.broker.replica.replication;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import io.keelmq.broker.ReadPoint;
import io.keelmq.server.Scheduler;
import io.keelmq.testing.Progress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReadPointsTest {

  private final List<ReadIndexClosure> rounds = Collections.synchronizedList(new ArrayList<>());
  private final List<ReadPoint> answers = Collections.synchronizedList(new ArrayList<>());
  private final Replies replies = new Replies("test", Scheduler.SYSTEM);
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  /** A round is overdue only when a test moves this clock. */
  private final AtomicLong nanos = new AtomicLong();

  private final ReadPoints points =
      new ReadPoints((context, done) -> rounds.add(done), replies, timer, nanos::get);

  @AfterEach
  void end() throws InterruptedException {
    timer.shutdownNow();
    replies.stop();
  }

  private void ask() {
    // The round ends after this much real time, which must not end a wait of the test.
    points.ask(600_000, answers::add);
  }

  private void confirm(int round, long index) {
    rounds.get(round).setResult(index, new byte[0]);
    rounds.get(round).run(Status.OK());
  }

  @Test
  void gathersQuestionsBehindRoundsUnderWay() {
    for (int i = 0; i < ReadPoints.MAX_ROUNDS + 100; i++) {
      ask();
    }
    assertEquals(ReadPoints.MAX_ROUNDS, rounds.size());

    confirm(0, 7);

    assertEquals(ReadPoints.MAX_ROUNDS + 1, rounds.size());
    confirm(ReadPoints.MAX_ROUNDS, 9);
    Progress.untilEquals(101, answers::size);
    assertEquals(new ReadPoint.Reached(7), answers.get(0));
    assertEquals(new ReadPoint.Reached(9), answers.get(100));
  }

  @Test
  void asksAgainWhenNobodyLeads() {
    ask();

    rounds.get(0).run(new Status(1, "no leader"));

    Progress.untilEquals(2, rounds::size);
    confirm(1, 3);
    Progress.until(() -> List.copyOf(answers), List.of(new ReadPoint.Reached(3))::equals);
  }

  /**
   * JRaft answers after the index is applied on this replica, which may be long after the leader
   * reported it.
   */
  @Test
  void takesTheAnswerOfARoundThatWasSlowAndAsksAgainMeanwhile() {
    ask();
    nanos.addAndGet(SECONDS.toNanos(1));
    Progress.until(rounds::size, found -> found > 1);
    assertEquals(List.of(), answers);

    confirm(0, 7);

    Progress.until(() -> List.copyOf(answers), List.of(new ReadPoint.Reached(7))::equals);
    confirm(1, 9);
    ask();
    confirm(rounds.size() - 1, 11);
    Progress.until(answers::size, found -> found > 1);
    assertEquals(List.of(new ReadPoint.Reached(7), new ReadPoint.Reached(11)), answers);
  }

  /** With its own timeout, JRaft would drop this answer and log a warning. */
  @Test
  void takesAnAnswerAfterTheTimeoutOfItsRound() {
    points.ask(1, answers::add);
    Progress.until(rounds::size, found -> found > 1);

    confirm(0, 7);

    Progress.until(() -> List.copyOf(answers), List.of(new ReadPoint.Reached(7))::equals);
  }

  @Test
  void givesUpWhenTheTimeIsOver() {
    points.ask(1, answers::add);
    nanos.addAndGet(SECONDS.toNanos(1));

    // The round has the same time limit as the request and ends by itself.
    Progress.untilEquals(1, answers::size);

    assertInstanceOf(ReadPoint.NotReached.class, answers.get(0));
  }

  @Test
  void refusesMoreThanMayWaitAndAnswersAllAtTheEnd() {
    for (int i = 0; i < ReadPoints.MAX_WAITING; i++) {
      ask();
    }

    ask();

    assertEquals(1, answers.size());
    assertInstanceOf(ReadPoint.NotReached.class, answers.get(0));
    points.stop();
    Progress.untilEquals(1 + ReadPoints.MAX_WAITING, answers::size);
  }
}
