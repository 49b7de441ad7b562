package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.serve.api.testing.TestProducer;
import io.keelmq.broker.serve.read.RunRecords;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.v1.ArchiveTimes;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FindMessagesResponse;
import io.keelmq.v1.FoundMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A search reads archived messages, and never reports that it has seen all while it has not. */
class ArchivedSearchTest {
  private final ApiCluster cluster = new ApiCluster(1, 1);

  @BeforeEach
  void archiveAllButTheLast() {
    cluster.createTopic("t", 1);
    var producer = TestProducer.open(cluster.asyncStreams(0), "p", 0);
    producer.opened();
    for (int sequence = 1; sequence <= 3; sequence++) {
      producer.publish(sequence, ApiCluster.run("t", 0, "body"));
      producer.receipt();
    }
    cluster.group.archive.turnOn();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void waitsForTheFetches() throws Exception {
    FindMessagesResponse found = find(false);

    assertEquals(3, found.getMessagesCount());
    assertTrue(found.getComplete());
  }

  @Test
  void endsBeforeAMessageThatCannotBeFetched() throws Exception {
    cluster.group.archive.goDown(Duration.ofHours(1));

    FindMessagesResponse found = find(true);

    assertEquals(1, found.getMessagesCount());
    assertFalse(found.getComplete());
    assertEquals(2, found.getRemaining());
    var failure = assertThrows(RunRecords.NotReadable.class, () -> find(false));
    assertTrue(failure.getMessage().endsWith("the store is down"), failure.getMessage());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void skipsWhatAFailingStoreHas(boolean backward) throws Exception {
    cluster.group.archive.goDown(Duration.ofHours(1));

    FindMessagesResponse found = find(skipping(60_000, 0).setBackward(backward), () -> false);

    assertEquals(List.of(2L), offsets(found));
    assertEquals(List.of("0..2, 2: the store is down"), unsearched(found));
    assertTrue(found.getComplete());
  }

  @Test
  void givesUpAStoreThatHangsAndTheNextSearchAsksAgain() throws Exception {
    cluster.group.archive.lose(firstLogIndex());

    FindMessagesResponse found = inShortCalls(skipping(50, 0));

    assertEquals(List.of(2L), offsets(found));
    assertEquals(
        List.of("0..2, 2: the archive has delivered nothing for 50 ms"), unsearched(found));
    cluster.group.archive.lose(-1);
    assertEquals(List.of(0L, 1L, 2L), offsets(inShortCalls(skipping(60_000, 0))));
  }

  @Test
  void searchesAStoreThatIsSlowerThanACall() throws Exception {
    FindMessagesResponse found = inShortCalls(skipping(60_000, 0));

    assertEquals(List.of(0L, 1L, 2L), offsets(found));
    assertEquals(List.of(), unsearched(found));
  }

  @Test
  void aSearchWithoutTimeForTheArchiveStillReadsTheDisk() throws Exception {
    FindMessagesRequest.Builder request = skipping(60_000, 100);
    request.getPositionBuilder().getArchiveSpentBuilder().setTotalMillis(100);

    FindMessagesResponse found = find(request, () -> false);

    assertEquals(List.of(2L), offsets(found));
    assertEquals(
        List.of("0..2, 2: the search had no more time for the archive"), unsearched(found));
    assertEquals(0, cluster.group.archive.bodiesRead());
  }

  @Test
  void refusesNegativeLimits() {
    assertTrue(MessageSearch.check(skipping(-1, 0).build()).isPresent());
    assertTrue(MessageSearch.check(skipping(0, Long.MAX_VALUE).build()).isPresent());
  }

  private static FindMessagesRequest.Builder skipping(long silentMillis, long totalMillis) {
    return FindMessagesRequest.newBuilder()
        .setTopic("t")
        .setArchiveLimits(
            ArchiveTimes.newBuilder().setSilentMillis(silentMillis).setTotalMillis(totalMillis));
  }

  /** Continues until the end, with calls whose time is over after one short wait. */
  private FindMessagesResponse inShortCalls(FindMessagesRequest.Builder request) throws Exception {
    var all = FindMessagesResponse.newBuilder();
    while (!all.getComplete()) {
      var checks = new AtomicInteger();
      FindMessagesResponse page = find(request, () -> checks.incrementAndGet() > 1);
      request.setPosition(page.getPosition());
      all.mergeFrom(page);
    }
    return all.build();
  }

  private long firstLogIndex() {
    StateView state = cluster.context(0).replica().state();
    return state.runs(state.topic("t").orElseThrow().id(), 0, 0, 1).getFirst().logIndex();
  }

  private static List<Long> offsets(FindMessagesResponse found) {
    return found.getMessagesList().stream().map(FoundMessage::getOffset).toList();
  }

  private static List<String> unsearched(FindMessagesResponse found) {
    return found.getUnsearchedList().stream()
        .map(range ->
            "%d..%d, %d: %s"
                .formatted(
                    range.getFromOffset(),
                    range.getToOffset(),
                    range.getMessages(),
                    range.getCause()))
        .toList();
  }

  private FindMessagesResponse find(boolean backward) throws Exception {
    return find(FindMessagesRequest.newBuilder().setTopic("t").setBackward(backward), () -> false);
  }

  private FindMessagesResponse find(FindMessagesRequest.Builder request, BooleanSupplier isLate)
      throws Exception {
    return new MessageSearch(cluster.context(0), Optional.empty(), request.build(), isLate).run();
  }
}
