package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.checks.Event;
import io.keelmq.chaos.faults.Fault;
import io.keelmq.chaos.report.Episode;
import io.keelmq.chaos.workload.History;
import io.keelmq.sdk.SdkVerdict.Outage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: the verdict accepts every valid history and reports every violation. */
class SdkVerdictTest {

  @AutoClose private History history;

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    history = History.create(folder.resolve("history.bin"), () -> 0);
  }

  private void line(String line) {
    history.add(now -> Event.ofLine(line, now));
  }

  private SdkVerdict verdict() {
    var verdict = new SdkVerdict();
    history.replay(verdict::event);
    return verdict;
  }

  private SdkVerdictTest call(String kind, String key, String result) {
    line(String.join("\t", "call", kind, key, "1000", "250", result));
    return this;
  }

  private SdkVerdictTest got(String consumer, String key) {
    line(String.join("\t", "got", consumer, key, "2000"));
    return this;
  }

  private List<String> broken(Map<String, Integer> stored) {
    return verdict().broken(stored);
  }

  @Test
  void acceptsAValidHistory() {
    call("send-fifo", "fifo-0-0", "ok").call("send-fifo", "fifo-0-1", "ok");
    got("simple", "fifo-0-0").call("ack", "fifo-0-0", "gone").got("simple", "fifo-0-0");
    call("ack", "fifo-0-0", "ok").got("simple", "fifo-0-1").call("ack", "fifo-0-1", "ok");
    call("send-delay", "recall-4", "ok").call("recall", "recall-4", "ok");
    call("send-normal", "normal-0", "failed");

    var verdict = verdict();

    assertEquals(List.of(), verdict.broken(Map.of("fifo-0-0", 1, "fifo-0-1", 1)));
    assertEquals(1, verdict.failuresOutside(List.of(), "send-normal").size());
    assertEquals(1, verdict.failuresOutside(List.of(), "ack").size());
    assertTrue(verdict.json("x").toString().contains("\"failed\":{\"ack\":1,\"send-normal\":1}"));
    assertTrue(verdict().isDrained());
  }

  @Test
  void excusesAFailedSendOnlyDuringAnOutage() {
    call("send-normal", "normal-0", "failed");
    var during = List.of(new Outage(1_250, 2_000));
    var beforeAndAfter = List.of(new Outage(0, 999), new Outage(1_251, 2_000));

    var verdict = verdict();

    assertEquals(List.of(), verdict.failuresOutside(during, "send-normal"));
    assertEquals(1, verdict.failuresOutside(beforeAndAfter, "send-normal").size());
  }

  @Test
  void reportsADeliveredMessageThatIsNotInTheLog() {
    got("push", "normal-0").got("push", "normal-1");

    assertEquals(List.of("normal-1"), verdict().notFound(Map.of("normal-0", 1)));
  }

  @Test
  void reportsPipelinedSendsThatAreSwappedOrLost() {
    List.of("0\ta\t5", "0\tb\t7", "1\tc\t1", "1\td\t0").forEach(its -> line("pipelined\t" + its));

    assertEquals(
        List.of(
            "stored before an earlier send of its connection: d",
            "acknowledged and not in the log: b"),
        broken(Map.of("a", 1, "c", 1, "d", 1)));
  }

  @Test
  void reportsALostMessage() {
    call("send-normal", "normal-0", "ok");

    assertEquals(List.of("sent and never delivered: normal-0"), broken(Map.of()));
    assertTrue(!verdict().isDrained());
  }

  @Test
  void saysThatAnUndeliveredMessageIsStored() {
    call("send-normal", "normal-0", "ok");

    assertEquals(
        List.of("sent and never delivered: normal-0, which is in the log"),
        broken(Map.of("normal-0", 1)));
  }

  @Test
  void countsUndeliveredMessagesAsInFlightUnlessTheyAwaitATransactionCheck() {
    call("send-fifo", "fifo-0-0", "ok").call("send-transaction", "transaction-0", "ok");
    assertEquals(1, verdict().inFlight());

    got("simple", "fifo-0-0");
    assertEquals(0, verdict().inFlight());

    call("commit", "transaction-0", "ok");
    assertEquals(1, verdict().inFlight());
  }

  @Test
  void countsMessagesThatArriveLate() {
    call("send-normal", "normal-0", "ok").got("push", "normal-0");
    call("send-delay", "delay-0", "ok").got("push", "delay-0");

    assertEquals(1, verdict().late(1_250, 1_999));
    assertEquals(0, verdict().late(1_250, 2_000));
    assertEquals(0, verdict().late(1_249, 1_999));
  }

  @Test
  void reportsRedeliveriesOutOfOrder() {
    got("simple", "fifo-0-0").got("simple", "fifo-0-1").got("simple", "fifo-0-2");
    got("simple", "fifo-0-1").got("simple", "fifo-0-2");
    assertEquals(List.of(), broken(Map.of()));

    got("simple", "fifo-0-2").got("simple", "fifo-0-1");
    assertEquals(
        List.of("delivered again after number 2 of its message group: fifo-0-1"), broken(Map.of()));
  }

  @Test
  void aClientWorksOnlyIfAllProducersAndBothConsumersDo() {
    call("send-normal", "normal-0", "ok").got("push", "normal-0").got("simple", "fifo-0-0");
    call("send-fifo", "fifo-0-1", "failed");
    assertTrue(!verdict().worksSince(0));

    call("send-fifo", "fifo-0-2", "ok").call("send-delay", "delay-0", "ok");
    call("send-transaction", "transaction-0", "ok").call("commit", "transaction-0", "failed");
    assertTrue(!verdict().worksSince(0));

    call("commit", "transaction-1", "ok");
    assertTrue(verdict().worksSince(0));
    assertTrue(!verdict().worksSince(1_000));
  }

  @Test
  void reportsADuplicateInTheLog() {
    call("send-normal", "normal-0", "ok").got("push", "normal-0");

    assertEquals(List.of("normal-0 is in the log 2 times"), broken(Map.of("normal-0", 2)));
  }

  @Test
  void reportsAMessageOutOfOrder() {
    call("send-fifo", "fifo-0-0", "ok").call("send-fifo", "fifo-0-1", "ok");
    got("simple", "fifo-0-1").got("simple", "fifo-0-0");

    assertEquals(List.of("expected number 0 of its message group: fifo-0-1"), broken(Map.of()));
  }

  @Test
  void anOrderlyConsumerMayReturnToItsCommittedOffsetButMustNotSkipThen() {
    List.of(0, 1, 2, 1, 2, 0, 1, 2, 3).forEach(number -> got("orderly", "fifo-0-" + number));
    assertEquals(List.of(), broken(Map.of()));

    got("orderly", "fifo-0-1").got("orderly", "fifo-0-3");
    assertEquals(List.of("skipped number 2 of its message group: fifo-0-3"), broken(Map.of()));
  }

  @Test
  void anOrderlyConsumerMustNotSkipASendThatWasRepeated() {
    call("send-fifo", "fifo-0-0", "failed").call("send-fifo", "fifo-0-0", "ok");
    call("send-fifo", "fifo-0-1", "ok").got("orderly", "fifo-0-1").got("orderly", "fifo-0-0");

    assertEquals(List.of("skipped number 0 of its message group: fifo-0-1"), broken(Map.of()));
  }

  @Test
  void aRemotingClientWorksOnlyIfItsOrderlyConsumerDoes() {
    SdkLoad.mustSucceed("remoting").forEach(kind -> call(kind, "any-0", "ok"));
    got("push", "any-0");
    assertTrue(!verdict().worksSince(0));

    got("orderly", "fifo-0-0");
    assertTrue(verdict().worksSince(0));
  }

  @ParameterizedTest
  @CsvSource({
    "KILL, remoting, send-normal send-shared send-delay send-transaction",
    "KILL_FOLLOWER, remoting, send-normal send-shared send-delay send-transaction",
    "KILL, remoting-4.5, ''",
    "KILL, remoting-5.5, ''",
    "FREEZE, remoting, ''",
    "RESTART, remoting, send-normal send-shared send-fifo send-async send-delay send-transaction commit",
    "ROLLING_RESTART, remoting-5.5, send-normal send-shared send-fifo send-async send-delay send-transaction commit"
  })
  void reportsTheFailedCallsThatAFaultMustHideFromARemotingClient(
      Fault fault, String client, String kinds) {
    List<String> all = SdkLoad.mustSucceed(client);
    all.forEach(kind -> call(kind, "any-0", "failed"));
    var episode =
        new Episode(fault, "n1", 900, 950, 1_100, 2_000, OptionalLong.empty(), 0, 0, Map.of());

    var verdict = verdict();

    assertEquals(
        kinds,
        all.stream()
            .flatMap(kind ->
                verdict
                    .failuresOutside(episode.excuse(client, kind).stream().toList(), kind)
                    .stream())
            .map(Event.Call::kind)
            .collect(Collectors.joining(" ")));
  }

  @Test
  void countsAFailureWithAHugeText() {
    call("send-normal", "normal-0", "€".repeat(100_000));

    assertEquals(1, verdict().failuresOutside(List.of(), "send-normal").size());
  }

  @Test
  void needsTenSuccessfulSendsAfterATime() {
    line("call\tsend-normal\tearly\t5\t1\tok");
    IntStream.range(0, 9).forEach(number -> call("send-normal", "normal-" + number, "ok"));
    call("send-normal", "normal-9", "failed");
    assertFalse(verdict().hasSentAfter("send-normal", 999));

    call("send-normal", "normal-10", "ok");
    assertTrue(verdict().hasSentAfter("send-normal", 999));
    assertFalse(verdict().hasSentAfter("send-normal", 1_000));
  }

  @Test
  void reportsAMessageThatOnlyOneReaderMisses() {
    line("reader\tbroadcast");
    line("reader\tassigning");
    line("read\tassigning\tnormal-0\t1");
    call("send-normal", "normal-0", "ok").got("push", "normal-0");
    call("send-normal", "normal-1", "failed");

    assertEquals(
        List.of("the broadcast consumer missed 1 acknowledged messages, such as [normal-0]"),
        broken(Map.of()));
    assertFalse(verdict().isDrained());

    line("read\tbroadcast\tnormal-0\t1");
    assertEquals(List.of(), broken(Map.of()));
    assertTrue(verdict().isDrained());
  }

  @Test
  void doesNotCountAReaderForTheConsumerGroup() {
    line("reader\tbroadcast");
    call("send-normal", "normal-0", "ok");
    line("read\tbroadcast\tnormal-0\t1");

    assertEquals(List.of("sent and never delivered: normal-0"), broken(Map.of()));
  }

  @Test
  void ignoresMessagesThatWereNotSent() {
    call("send-fifo", "fifo-0-0", "failed").call("send-fifo", "fifo-0-1", "ok");
    got("simple", "fifo-0-1");

    assertEquals(List.of(), broken(Map.of()));
  }

  @Test
  void reportsADeliveryAfterTheAcknowledgement() {
    call("send-fifo", "fifo-0-0", "ok").got("simple", "fifo-0-0").call("ack", "fifo-0-0", "ok");
    got("simple", "fifo-0-0");

    assertEquals(List.of("delivered after its acknowledgement: fifo-0-0"), broken(Map.of()));
  }

  @Test
  void reportsARecalledMessageThatIsDelivered() {
    call("send-delay", "recall-4", "ok").call("recall", "recall-4", "ok").got("push", "recall-4");

    assertEquals(List.of("recalled and delivered: recall-4"), broken(Map.of()));
  }

  @ParameterizedTest
  @CsvSource({"999, 1", "1000, 0"})
  void excusesASharedProducerOnlyForASendThatBeganBeforeTheBrokerWasDead(
      long deadMillis, int reported) {
    call("send-shared", "shared-0", "failed");
    var kill =
        new Episode(
            Fault.KILL, "n1", 900, deadMillis, 1_100, 2_000, OptionalLong.empty(), 0, 0, Map.of());
    List<Outage> excuses = kill.excuse("remoting", "send-shared").stream().toList();

    assertEquals(reported, verdict().failuresOutside(excuses, "send-shared").size());
  }
}
