package io.keelmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.ZipInputStream;

/** Valid files that tests in several packages start from. */
public final class Samples {

  private static final List<String> ARCHIVES = List.of("0.1.0", "level-4");
  private static final String CHECKSUM = "crc32c ";

  private Samples() {}

  /** The files with this name in the golden data folders of the oldest and the newest format. */
  public static List<byte[]> golden(String name) throws IOException {
    var files = new ArrayList<byte[]>();
    for (String archive : ARCHIVES) {
      try (var zip =
          new ZipInputStream(Samples.class.getResourceAsStream("/golden/" + archive + ".zip"))) {
        for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
          if (("/" + entry.getName()).endsWith("/" + name)) {
            files.add(zip.readAllBytes());
          }
        }
      }
    }
    if (files.isEmpty()) {
      throw new IOException("no golden data folder has a file " + name);
    }
    return files;
  }

  /** Corrects or adds the last line of a text file, {@code crc32c 89abcdef}. */
  public static byte[] withChecksumLine(byte[] file) {
    String text = new String(file, UTF_8);
    String body = text.contains(CHECKSUM) ? text.substring(0, text.lastIndexOf(CHECKSUM)) : text;
    var crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    return "%s%s%08x\n".formatted(body, CHECKSUM, crc.getValue()).getBytes(UTF_8);
  }
}
