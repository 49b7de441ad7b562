package io.keelmq.broker.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ForwardingExecutorService;
import com.google.common.util.concurrent.MoreExecutors;
import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.api.Test;

/** The test runs the reader's requests itself. A round trip answers all that are waiting. */
class ArchiveReaderTest {
  private record Archived(ArchiveObject object, SampleRun run) {}

  private final Random random = Seeds.random(2);
  private final MemoryStore store = new MemoryStore();
  private final List<ArchiveObject> objects = new ArrayList<>();
  private final List<Runnable> requests = new ArrayList<>();
  private final MemoryShare share = new MemoryShare(2 << 20);
  private long nanos;
  private int roundTrips;
  private final ArchiveReader reader = new ArchiveReader(store, new Threads(), () -> nanos, share);

  @Test
  void replaysOneTopicOfManyWithFewRoundTripsAndLittleWaste() throws IOException {
    List<Archived> all = archive(8, 8_000, 100, 400);
    List<Archived> topic = all.stream().filter(one -> one.run().topicId() == 42).toList();
    long storedBytes = objects.stream().mapToLong(ArchiveObject::bytes).sum() / 100;

    topic.forEach(this::assertReads);

    assertTrue(roundTrips <= objects.size(), roundTrips + " round trips");
    assertTrue(store.fetchedBytes <= 2 * storedBytes, store.fetchedBytes + " of " + storedBytes);
  }

  @Test
  void readsAheadInALongQueue() throws IOException {
    List<Archived> all = archive(1, 40_000, 1, 20);

    all.stream().filter(one -> one.run().queue() == 0).forEach(this::assertReads);

    assertTrue(store.gets >= 2 + 5, store.gets + " requests");
    assertTrue(roundTrips <= 3 + 2, roundTrips + " round trips");
  }

  @Test
  void readsInAnyOrderWithinItsShare() throws IOException {
    List<Archived> all = archive(3, 8_000, 30, 400);
    Collections.shuffle(all, random);

    all.subList(0, 1_000).forEach(this::assertReads);

    assertTrue(share.peakBytes() > share.limitBytes() / 2);
    assertTrue(share.peakBytes() <= share.limitBytes(), share.peakBytes() + " bytes");
    reader.close();
    assertEquals(0, share.usedBytes());
  }

  @Test
  void cachesABodyThatIsLargerThanTheShare() throws IOException {
    var body = new byte[3 << 20];
    random.nextBytes(body);
    var run = new SampleRun(1, 0, new BodyAddress(1, 0), ByteBuffer.wrap(body));
    var large = new Archived(SampleRun.store(store, "large", List.of(run)), run);

    assertReads(large);

    assertTrue(read(large).isDone());
  }

  @Test
  void readersOfOneBodyShareTheirRequests() throws IOException {
    Archived one = archive(1, 10, 1, 100).get(0);

    var first = read(one);
    var second = read(one);

    assertEquals(0, store.gets, "a caller waited for the store");
    assertEquals(await(first), await(second));
    assertEquals(3, store.gets);
  }

  @Test
  void asksAStoreThatIsDownAgainAfterAPause() throws IOException {
    Archived one = archive(1, 10, 1, 100).get(0);
    store.isDown = true;

    assertFails(Kind.UNAVAILABLE, read(one));
    store.isDown = false;
    assertFails(Kind.UNAVAILABLE, read(one));
    assertEquals(1, store.gets);

    nanos += Fetches.FAILURE_PAUSE.toNanos();
    assertReads(one);
  }

  @Test
  void reportsAMissingObjectOnlyToItsOwnReaders() throws IOException {
    List<Archived> all = archive(2, 10, 1, 100);
    store.delete(objects.get(1).name());

    assertReads(all.get(0));
    assertFails(Kind.MISSING, read(all.get(10)));
  }

  @Test
  void reportsADamagedChunkAndReadsTheOthers() throws IOException {
    List<Archived> all = archive(1, 400, 2, 400);
    store.objects.get(objects.get(0).name())[100] ^= 1;

    for (Archived one : all) {
      if (one.run().topicId() == 0 && one.run().queue() == 0) {
        assertFails(Kind.DAMAGED, read(one));
      } else if (one.run().topicId() == 1) {
        assertReads(one);
      }
    }
  }

  @Test
  void reportsAnAddressThatTheObjectLacks() throws IOException {
    archive(1, 10, 1, 100);

    for (var address : List.of(new BodyAddress(0, 0), new BodyAddress(1, 101))) {
      assertFails(Kind.DAMAGED, reader.read(objects.get(0), address, 1, this::after));
    }
  }

  @Test
  void closingFailsTheReadsThatWait() throws IOException {
    var waiting = read(archive(1, 10, 1, 100).get(0));

    reader.close();

    assertTrue(waiting.isDone());
    assertFails(Kind.UNAVAILABLE, waiting);
  }

  private List<Archived> archive(int count, int runs, int topics, int bytes) throws IOException {
    var all = new ArrayList<Archived>();
    for (int i = 0; i < count; i++) {
      List<SampleRun> log = SampleRun.log(random, 1 + (long) i * runs, runs, topics, bytes);
      ArchiveObject object = SampleRun.store(store, "o" + i, log);
      objects.add(object);
      log.forEach(run -> all.add(new Archived(object, run)));
    }
    return all;
  }

  private Optional<ArchiveObject> after(ArchiveObject object) {
    return objects.stream().skip(objects.indexOf(object) + 1L).findFirst();
  }

  private CompletableFuture<ByteBuffer> read(Archived one) {
    return reader.read(one.object(), one.run().address(), one.run().bytes(), this::after);
  }

  private ByteBuffer await(CompletableFuture<ByteBuffer> read) {
    while (!read.isDone()) {
      assertFalse(requests.isEmpty(), "a read waits for nothing");
      List<Runnable> waiting = List.copyOf(requests);
      requests.clear();
      waiting.forEach(Runnable::run);
      roundTrips++;
    }
    return read.join();
  }

  private void assertReads(Archived one) {
    assertEquals(one.run().body(), await(read(one)));
  }

  private void assertFails(Kind kind, CompletableFuture<ByteBuffer> read) {
    var failure = assertThrows(CompletionException.class, () -> await(read));
    assertEquals(kind, ArchiveException.of(failure).kind());
  }

  private final class Threads extends ForwardingExecutorService {
    private final ExecutorService idle = MoreExecutors.newDirectExecutorService();

    @Override
    protected ExecutorService delegate() {
      return idle;
    }

    @Override
    public void execute(Runnable request) {
      requests.add(request);
    }
  }
}
