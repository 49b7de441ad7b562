package io.keelmq.broker.serve.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.SnapshotFile;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which files of a snapshot an incremental backup takes from its base. */
class BaseFilesTest {

  private static final String SEGMENT = "log/00000000000000000001.seg";
  private static final String SIDECAR = "log/00000000000000000001.idx";
  private static final String ROWS = "db/000012.sst";

  private static final List<SnapshotFile> SNAPSHOT =
      List.of(
          file(ROWS, 100, 1), file(SIDECAR, 10, 2), sealed(9, 4).toBuilder().setCrc32C(3).build());

  @Test
  void aSegmentOfAnotherReplicaCountsWithItsSidecar() {
    assertEquals(Set.of(SEGMENT, SIDECAR), among(sealed(9, 4), file(SIDECAR, 10, 77)));
  }

  @Test
  void aSegmentAndItsSidecarAreNeverTakenApart() {
    assertEquals(Set.of(), among(sealed(9, 4)));
    assertEquals(Set.of(), among(file(SIDECAR, 10, 2)));
  }

  @Test
  void aSegmentWithOtherEntriesIsSentAgain() {
    SnapshotFile sidecar = file(SIDECAR, 10, 2);

    assertEquals(Set.of(), among(sealed(8, 4), sidecar));
    assertEquals(Set.of(), among(sealed(9, 5), sidecar));
    assertEquals(Set.of(), among(file(SEGMENT, 300, 3), sidecar));
  }

  @Test
  void rowsCountOnlyWithTheSameBytes() {
    assertEquals(Set.of(ROWS), among(file(ROWS, 100, 1)));
    assertEquals(Set.of(), among(file(ROWS, 100, 2)));
    assertEquals(Set.of(), among(file(ROWS, 99, 1)));
  }

  private static Set<String> among(SnapshotFile... base) {
    return BaseFiles.among(SNAPSHOT, List.of(base));
  }

  private static SnapshotFile sealed(long lastIndex, int contentChecksum) {
    return file(SEGMENT, 500, 66).toBuilder()
        .setSealed(true)
        .setLastIndex(lastIndex)
        .setContentCrc32C(contentChecksum)
        .build();
  }

  private static SnapshotFile file(String name, long bytes, int checksum) {
    return SnapshotFile.newBuilder().setName(name).setBytes(bytes).setCrc32C(checksum).build();
  }
}
