package io.keelmq.raftlog;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.fuzz.Fuzz;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.raftlog.disk.DiskFile;
import io.keelmq.raftlog.disk.RealDisk;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens a log in which one file is damaged, and reads all of it. */
class LogFuzzTest {

  private static final String BOUNDS = "first.meta";
  private static final String SIDECAR = "00000000000000000001.idx";
  private static final String SEALED = "00000000000000000001.seg";
  private static final String ACTIVE = "00000000000000000008.seg";
  private static final int ENTRIES = 10;
  private static final Disk DISK = withoutForces(Disk.class, new RealDisk());

  @TempDir Path folder;
  private final Map<String, byte[]> intact = new TreeMap<>();

  @BeforeEach
  void writeLog() throws IOException {
    try (SegmentedLog log = open()) {
      for (int index = 1; index <= ENTRIES; index++) {
        var type = index % 4 == 1 ? LogRecord.Type.CONFIGURATION : LogRecord.Type.DATA;
        // Entry 7 fills a segment, so that the other two are short and consist mostly of headers.
        var data = ByteBuffer.allocate(index == 7 ? 4_000 : 8);
        log.append(List.of(new LogRecord(index, 1 + index / 3, type, data)));
      }
    }
    for (Path file : DISK.list(folder)) {
      intact.put(file.getFileName().toString(), Files.readAllBytes(file));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {BOUNDS, SIDECAR, SEALED, ACTIVE})
  void readsOrRefusesALogWithADamagedFile(String name) {
    Fuzz.of(List.of(intact.get(name)))
        .repairing(name.endsWith(".seg") ? LogFuzzTest::repairSegment : LogFuzzTest::repairFile)
        .refusing(CorruptLogException.class, UnsupportedFormatException.class)
        .inputs(150)
        .bytes(bytes -> readWith(name, bytes));
  }

  @Test
  void refusesBoundsOutOfRange() {
    assertThrows(CorruptLogException.class, () -> readWith(BOUNDS, with(BOUNDS, 20, 0)));
    assertThrows(CorruptLogException.class, () -> readWith(BOUNDS, with(BOUNDS, 24, -1)));
  }

  @ParameterizedTest
  @CsvSource({
    "24, 2147483647", // the number of records
    "132, 9", // the type of entry 1
    "124, 99", // the index of that type
    "152, 0", // the position of entry 1
    "156, -1", // the position of entry 2
    "156, 2147483647"
  })
  void rebuildsASidecarWithAnImpossibleNumber(int at, int number) throws IOException {
    assertEquals(ENTRIES, readWith(SIDECAR, with(SIDECAR, at, number)));

    assertArrayEquals(intact.get(SIDECAR), Files.readAllBytes(folder.resolve(SIDECAR)));
  }

  private byte[] with(String name, int at, int number) {
    return repairFile(ByteBuffer.wrap(intact.get(name).clone()).putInt(at, number).array());
  }

  /** Returns the number of entries. */
  private int readWith(String name, byte[] content) throws IOException {
    for (Path file : DISK.list(folder)) {
      Files.delete(file);
    }
    for (var file : intact.entrySet()) {
      Files.write(
          folder.resolve(file.getKey()), file.getKey().equals(name) ? content : file.getValue());
    }
    try (SegmentedLog log = open()) {
      int entries = 0;
      for (long index = log.physicalFirst(); index <= log.last(); index++) {
        assertEquals(index, log.reader().head(index).orElseThrow().index());
        assertEquals(index, log.reader().read(index).orElseThrow().index());
        entries++;
      }
      return entries;
    }
  }

  private SegmentedLog open() {
    return SegmentedLog.open(
        new SegmentedLogOptions(
            folder,
            SegmentedLogOptions.LEAST_SEGMENT_BYTES,
            SegmentedLogOptions.Sync.FSYNC,
            0,
            failure -> {},
            () -> 0,
            () -> 0x1234_5678_9abc_def0L),
        DISK);
  }

  private static byte[] repairFile(byte[] file) {
    return repairPreamble(file, file.length);
  }

  private static byte[] repairPreamble(byte[] file, int coveredBytes) {
    if (coveredBytes >= Preamble.BYTES) {
      var covered = ByteBuffer.wrap(file, 0, coveredBytes);
      covered.putInt(12, Crc.aroundItself(covered));
    }
    return file;
  }

  private static byte[] repairSegment(byte[] file) {
    var bytes = ByteBuffer.wrap(file);
    int at = SegmentHeader.BYTES;
    while (at + RecordCodec.HEADER_BYTES <= file.length) {
      long end = at + RecordCodec.HEADER_BYTES + Integer.toUnsignedLong(bytes.getInt(at + 12));
      if (end > file.length) {
        break;
      }
      bytes.putInt(at + 8, Crc.of(bytes, at + 12, (int) end));
      at = (int) end;
    }
    return repairPreamble(file, Math.min(file.length, SegmentHeader.BYTES));
  }

  /** Forces would take most of the time, and a long run would use up the process's mappings. */
  private static <T> T withoutForces(Class<T> port, T real) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getName().startsWith("force")) {
            return null;
          }
          if (method.getName().equals("map") && real instanceof DiskFile file) {
            var copy = ByteBuffer.allocate((int) file.size());
            file.read(copy, 0);
            return copy.flip();
          }
          try {
            Object result = method.invoke(real, arguments);
            return result instanceof DiskFile file ? withoutForces(DiskFile.class, file) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, calls));
  }
}
