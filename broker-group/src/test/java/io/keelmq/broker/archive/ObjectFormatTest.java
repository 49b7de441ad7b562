package io.keelmq.broker.archive;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ObjectFormatTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden/archive-1.bin");

  private final MemoryStore store = new MemoryStore();
  private final Random random = Seeds.random(1);

  @Test
  void keepsMoreBodiesThanItSortsAtOnce() throws IOException {
    var runs = SampleRun.log(random, 1L << 40, 2 * IndexSorter.ENTRIES_IN_BATCH + 7, 50, 20);

    ArchiveObject object = write(runs);

    assertHas(runs, object);
  }

  @Test
  void keepsTheLargestBodyAndAnObjectWithoutBodies() throws IOException {
    var large = new byte[4 << 20];
    random.nextBytes(large);
    var runs = List.of(new SampleRun(1, -1, new BodyAddress(5, 9), ByteBuffer.wrap(large)));

    assertHas(runs, write(runs));
    assertHas(List.of(), write(List.of()));
  }

  @Test
  void itsIndexHasNoOtherAddressOrLongerBody() throws IOException {
    var runs = SampleRun.log(random, 100, 2_000, 5, 50);

    ObjectIndex index = ObjectIndex.fetch(store, write(runs));

    for (SampleRun run : runs) {
      BodyAddress at = run.address();
      assertTrue(index.contains(at, run.bytes()));
      assertFalse(index.contains(at, run.bytes() + 1));
      assertFalse(index.contains(new BodyAddress(at.logIndex(), at.position() - 1), 1));
    }
    assertFalse(index.contains(new BodyAddress(300, 100), 1));
  }

  @Test
  void writesABodyOnceForAllRowsThatShareIt() throws IOException {
    var one = SampleRun.log(random, 1, 1, 1, 500);

    assertHas(one, write(Collections.nCopies(1_000, one.get(0))));
  }

  @Test
  void indexesTheLongestBodyAtAnAddress() throws IOException {
    SampleRun whole = SampleRun.log(random, 1, 1, 1, 500).get(0);
    var beginning = new SampleRun(-1, 0, whole.address(), whole.body().slice(0, 100));

    ArchiveObject object = write(List.of(beginning, whole));

    assertHas(List.of(beginning, whole), object);
    assertTrue(ObjectIndex.fetch(store, object).contains(whole.address(), whole.bytes()));
  }

  @Test
  void theCheckFindsEveryChangedByteAndEveryCut() throws IOException {
    ArchiveObject object = write(SampleRun.log(random, 1, 20, 3, 60));
    byte[] good = store.objects.get("o");

    for (int i = 0; i < good.length; i++) {
      byte[] changed = good.clone();
      changed[i] ^= (byte) (1 << (i % 8));
      assertDamaged(object, changed);
      assertDamaged(object, Arrays.copyOf(good, i));
    }
  }

  @Test
  void theCheckFindsAnotherObjectUnderTheName() throws IOException {
    ArchiveObject object = write(SampleRun.log(new Random(1), 1, 20, 3, 60));
    write(SampleRun.log(new Random(1), 2, 20, 3, 60));

    assertDamaged(object, store.objects.get("o"));
  }

  @Test
  void itsTrailerDescribesAnObject() throws IOException {
    ArchiveObject object = write(SampleRun.log(random, 1, 20, 3, 60));
    byte[] good = store.objects.get("o");
    byte[] hugeFooter = good.clone();
    hugeFooter[good.length - 15]++;

    assertEquals(object, ObjectCheck.describe(store, "o"));
    for (byte[] bad : List.of(new byte[3], Arrays.copyOf(good, good.length - 1), hugeFooter)) {
      store.objects.put("o", bad);
      FileStoreTest.assertFails(Kind.DAMAGED, () -> ObjectCheck.describe(store, "o"));
    }
  }

  /** Another version of zstd may write other frames, so only the reading is compared. */
  @Test
  void readsTheGoldenObjectOfVersion1() throws IOException {
    var runs = SampleRun.log(new Random(1), 1_000, 600, 2, 240);
    byte[] golden = Files.readAllBytes(GOLDEN);
    store.objects.put("o", golden);
    ByteBuffer trailer = ByteBuffer.wrap(golden, golden.length - 16, 16);

    assertHas(runs, new ArchiveObject("o", golden.length, trailer.getInt() + 16, trailer.getInt()));
    assertArrayEquals(
        new byte[] {0, 0, 0, 1, 'K', 'M', 'Q', 'A'},
        Arrays.copyOfRange(golden, golden.length - 8, golden.length));
  }

  private ArchiveObject write(List<SampleRun> runs) throws IOException {
    return SampleRun.store(store, "o", runs);
  }

  private void assertHas(List<SampleRun> runs, ArchiveObject object) throws IOException {
    var found = new ArrayList<Map.Entry<BodyAddress, ByteBuffer>>();
    ObjectCheck.verify(
        store,
        object,
        (address, body) ->
            found.add(Map.entry(address, ByteBuffer.allocate(body.remaining()).put(body).flip())));
    assertEquals(
        SampleRun.sorted(runs).stream().map(run -> Map.entry(run.address(), run.body())).toList(),
        found);
  }

  private void assertDamaged(ArchiveObject object, byte[] content) {
    store.objects.put("o", content);
    var failure =
        assertThrows(
            ArchiveException.class, () -> ObjectCheck.verify(store, object, (address, body) -> {}));
    assertEquals(Kind.DAMAGED, failure.kind());
  }
}
