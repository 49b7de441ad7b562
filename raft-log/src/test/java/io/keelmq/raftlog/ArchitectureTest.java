package io.keelmq.raftlog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Only the adapter uses JRaft. The module uses no other module. */
class ArchitectureTest {

  @Test
  void onlyTheAdapterImportsJRaft() throws IOException {
    var found = Sources.main().filesWith(line -> line.startsWith("import com.alipay"));

    assertEquals(List.of("SegmentedLogStorage.java"), found);
  }

  @Test
  void importsOnlyTheJdkLoggingAndFailpoints() throws IOException {
    var found =
        Sources.main()
            .filesWith(line ->
                line.startsWith("import ")
                    && !line.matches(
                        "import (static )?(java\\.|org\\.slf4j\\.|com\\.alipay\\.|io\\.keelmq\\.(failpoint|raftlog)\\.).*"));

    assertEquals(List.of(), found);
  }

  @Test
  void hasOnlyTheExpectedPackages() throws IOException {
    var elsewhere =
        Sources.main()
            .filesWith(line ->
                line.startsWith("package ")
                    && !line.matches("package io\\.keelmq\\.(raftlog|raftlog\\.disk|failpoint);"));

    assertEquals(List.of(), elsewhere);
  }
}
