package io.keelmq.broker.replica.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.keelmq.broker.replica.PowerCutFolder;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.DiskFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PowerCutFolderTest {

  private static final int RENAMES = 2_000;

  @TempDir Path root;

  /** JRaft renames a snapshot's folder by itself, while the log thread writes. */
  @Test
  void keepsForcedBytesWhileAnotherThreadRenamesTheirFolder() throws Exception {
    var watched = new PowerCutFolder(root, Set.of("all"), new Random(1));
    Disk disk = watched.disk();
    Path all = root.resolve("all");
    disk.createFolder(all.resolve("0"));
    try (DiskFile file = disk.create(all.resolve("0/file"))) {
      file.write(ByteBuffer.wrap(new byte[] {7}), 0);
      file.force(true);
    }
    disk.forceDirectory(all.resolve("0"));
    var renames =
        new FutureTask<Boolean>(() -> {
          for (int i = 0; i < RENAMES; i++) {
            Files.move(all.resolve("" + i), all.resolve("" + (i + 1)));
          }
          return true;
        });

    new Thread(renames).start();
    while (!renames.isDone()) {
      watched.promised(0);
    }
    renames.get();
    disk.forceDirectory(all);
    watched.record(true);
    watched.promised(1);

    List<PowerCutFolder.Image> images = watched.images();
    assertArrayEquals(new byte[] {7}, images.get(0).files().get("all/" + RENAMES + "/file"));
  }
}
