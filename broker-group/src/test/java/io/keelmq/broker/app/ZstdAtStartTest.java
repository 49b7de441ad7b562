package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.util.Native;
import io.keelmq.raftlog.disk.RealDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZstdAtStartTest {

  @Test
  void theLibraryIsLoadedWithoutARead(@TempDir Path folder) throws Exception {
    TestBroker.start(TestBroker.options(folder), new RealDisk()).close();
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("load-zstd")) {
        thread.join();
      }
    }

    assertTrue(Native.isLoaded());
  }
}
