package io.keelmq.broker.state.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.table.Table;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files have the layout that release 1.1.0 writes, whatever RocksDB's defaults are. */
class RocksOptionsTest {
  /** It begins with the type of checksum, and ends with the version and 8 magic bytes. */
  private static final int FOOTER_BYTES = 53;

  private static final int XXH3 = 4;

  private record Footer(int version, int checksumType) {}

  @TempDir Path folder;

  @Test
  void everyTableFileHasFormat7() throws IOException {
    var footers = new ArrayList<Footer>();
    for (Path file : written(".sst")) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
      footers.add(
          new Footer(bytes.getInt(bytes.limit() - 12), bytes.get(bytes.limit() - FOOTER_BYTES)));
    }

    // One more for the family "default".
    assertEquals(Collections.nCopies(Table.values().length + 1, new Footer(7, XXH3)), footers);
  }

  /** Java's API cannot set some of these, so this test guards them when RocksDB is upgraded. */
  @Test
  void theOtherOptionsThatShapeFilesAreThoseOfTheRelease() throws IOException {
    List<String> released =
        List.of(
            "bottommost_compression=kDisableCompressionOption",
            "comparator=leveldb.BytewiseComparator",
            "compression=kLZ4Compression",
            "compression_manager=nullptr",
            "data_block_index_type=kDataBlockBinarySearch",
            "enable_blob_files=false",
            "index_type=kTwoLevelIndexSearch",
            "num_levels=7",
            "separate_key_value_in_data_block=false",
            "user_defined_index_factory=nullptr");

    List<String> used =
        Files.readAllLines(written("OPTIONS").getLast()).stream()
            .map(String::strip)
            .filter(line -> released.stream().anyMatch(each -> nameOf(each).equals(nameOf(line))))
            .distinct()
            .sorted()
            .toList();

    assertEquals(released, used);
  }

  private static String nameOf(String option) {
    return option.replaceFirst("=.*", "");
  }

  /** The files of a checkpoint with a row in each table, whose names contain the text. */
  private List<Path> written(String text) throws IOException {
    Path checkpoint = folder.resolve("checkpoint");
    try (var store = RocksTables.open(folder.resolve("store"))) {
      for (Table table : Table.values()) {
        store.put(table, new byte[] {1}, new byte[] {2});
      }
      store.commit();
      store.checkpoint(checkpoint);
    }
    try (Stream<Path> files = Files.list(checkpoint)) {
      return files.filter(file -> file.getFileName().toString().contains(text)).sorted().toList();
    }
  }
}
