package io.keelmq.broker.serve.polls;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * Encodes numbers and a text as one opaque string that clients store and send back: a kind, a
 * version, the numbers as varints, the text, and a checksum. Any replica can read the handles of
 * another one. Stateless.
 */
public final class Handles {

  private static final int VERSION = 1;
  private static final int CHECKSUM_BYTES = 4;

  /** Longer than any handle that this class writes. */
  private static final int MAX_CHARACTERS = 1_024;

  public record Content(List<Long> numbers, String text) {}

  private Handles() {}

  public static String write(char kind, String text, long... numbers) {
    var bytes = new ByteArrayOutputStream(64);
    bytes.write(kind);
    bytes.write(VERSION);
    for (long number : numbers) {
      long rest = number;
      while ((rest & ~0x7fL) != 0) {
        bytes.write((int) ((rest & 0x7f) | 0x80));
        rest >>>= 7;
      }
      bytes.write((int) rest);
    }
    bytes.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    bytes.writeBytes(checksum(bytes.toByteArray()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /** Empty unless the handle has this kind, this version and at least {@code count} numbers. */
  public static Optional<Content> read(char kind, int count, String handle) {
    if (handle.isEmpty() || handle.length() > MAX_CHARACTERS) {
      return Optional.empty();
    }
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(handle);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    int end = bytes.length - CHECKSUM_BYTES;
    if (end < 2 || bytes[0] != kind || bytes[1] != VERSION) {
      return Optional.empty();
    }
    byte[] content = Arrays.copyOf(bytes, end);
    if (!Arrays.equals(checksum(content), Arrays.copyOfRange(bytes, end, bytes.length))) {
      return Optional.empty();
    }
    var numbers = new ArrayList<Long>(count);
    int at = 2;
    for (int i = 0; i < count; i++) {
      long number = 0;
      int shift = 0;
      while (true) {
        if (at == end || shift > 63) {
          return Optional.empty();
        }
        byte b = content[at++];
        number |= (long) (b & 0x7f) << shift;
        shift += 7;
        if (b >= 0) {
          break;
        }
      }
      numbers.add(number);
    }
    return Optional.of(
        new Content(numbers, new String(content, at, end - at, StandardCharsets.UTF_8)));
  }

  private static byte[] checksum(byte[] bytes) {
    var crc = new CRC32();
    crc.update(bytes);
    return ByteBuffer.allocate(CHECKSUM_BYTES).putInt((int) crc.getValue()).array();
  }
}
