package io.keelmq.broker.archive;

import static io.keelmq.broker.archive.FileStoreTest.assertFails;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimedStoreTest {
  @TempDir Path root;
  private final CompletableFuture<Void> thaw = new CompletableFuture<>();
  private final AtomicInteger stuck = new AtomicInteger();
  private FileStore files;
  private TimedStore store;

  @BeforeEach
  void open() throws IOException {
    files = new FileStore(root);
    files.put("g/a", new byte[] {1, 2});
    store = new TimedStore(new FrozenShare(), "share", Duration.ofMillis(20));
  }

  @AfterEach
  void close() {
    thaw.complete(null);
    store.close();
  }

  @Test
  void everyCallEndsWhileTheShareHangs() {
    String error = assertFails(Kind.UNAVAILABLE, () -> store.get("g/a", 0, 1)).getMessage();
    assertFails(Kind.UNAVAILABLE, () -> store.size("g/a"));
    assertFails(Kind.UNAVAILABLE, () -> store.list("g", ""));

    assertTrue(error.contains("cannot read share/g/a: the folder has not answered"), error);
  }

  @Test
  void losesFewThreadsDropsTheOtherCallsAndWorksAfterTheThaw() throws IOException {
    while (stuck.get() < TimedStore.MAX_THREADS) {
      assertFails(Kind.UNAVAILABLE, () -> store.size("g/a"));
    }
    assertFails(Kind.UNAVAILABLE, () -> store.delete("g/a"));
    assertFails(Kind.UNAVAILABLE, () -> store.put("g/b", new byte[1]));
    assertEquals(TimedStore.MAX_THREADS, stuck.get());

    thaw.complete(null);

    Progress.untilDespite(ArchiveException.class, () -> store.size("g/a"), bytes -> bytes == 2);
    assertEquals(List.of("g/a"), files.list("g", ""));
  }

  @Test
  void anUploadThatWasGivenUpLeavesNothingAfterTheThaw() {
    while (stuck.get() == 0) {
      assertFails(Kind.UNAVAILABLE, () -> store.put("g/b", new byte[1]));
    }

    thaw.complete(null);

    Progress.until(() -> files.list("g", ""), List.of("g/a")::equals);
  }

  @Test
  void forwardsResultsAndFailures() throws IOException {
    try (var patient = new TimedStore(files, "share", Duration.ofMinutes(1))) {
      patient.put("g/b", new byte[] {3, 4});
      patient.delete("g/a");

      assertArrayEquals(new byte[] {4}, patient.get("g/b", 1, 1));
      assertEquals(List.of("g/b"), patient.list("g", ""));
      assertFails(Kind.MISSING, () -> patient.size("g/a"));
    }
  }

  /** No interrupt ends its calls. An upload hangs when it has created its file. */
  private final class FrozenShare implements ObjectStore {
    @Override
    public Upload upload(String name) throws ArchiveException {
      Upload upload = files.upload(name);
      thawed();
      return upload;
    }

    @Override
    public long size(String name) throws ArchiveException {
      return thawed().size(name);
    }

    @Override
    public byte[] get(String name, long position, int bytes) throws ArchiveException {
      return thawed().get(name, position, bytes);
    }

    @Override
    public List<String> list(String folder, String after) throws ArchiveException {
      return thawed().list(folder, after);
    }

    @Override
    public void delete(String name) throws ArchiveException {
      thawed().delete(name);
    }

    private FileStore thawed() {
      stuck.incrementAndGet();
      thaw.join();
      return files;
    }
  }
}
