package io.keelmq.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;

/** Encodes the ASN.1 types of certificates and keys by the distinguished encoding rules (X.690). */
public final class Der {

  static final int SEQUENCE = 0x30;

  private static final int CONTEXT = 0x80;
  private static final int CONSTRUCTED = 0x20;
  private static final DateTimeFormatter SHORT_TIME =
      DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'");
  private static final DateTimeFormatter LONG_TIME =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'");

  private Der() {}

  public static byte[] sequence(byte[]... parts) {
    return value(SEQUENCE, parts);
  }

  public static byte[] set(byte[] part) {
    return value(0x31, part);
  }

  public static byte[] integer(BigInteger number) {
    return value(0x02, number.toByteArray());
  }

  public static byte[] bitString(byte[] bytes) {
    // The first byte is the number of unused bits in the last one.
    return value(0x03, new byte[] {0}, bytes);
  }

  public static byte[] yes() {
    return value(0x01, new byte[] {(byte) 0xff});
  }

  static byte[] nothing() {
    return value(0x05);
  }

  public static byte[] octets(byte[] bytes) {
    return value(0x04, bytes);
  }

  public static byte[] utf8(String text) {
    return value(0x0c, text.getBytes(StandardCharsets.UTF_8));
  }

  public static byte[] oid(int first, int second, int... rest) {
    var bytes = new ByteArrayOutputStream();
    bytes.write(first * 40 + second);
    for (int arc : rest) {
      for (int shift = 28; shift > 0; shift -= 7) {
        if (arc >> shift != 0) {
          bytes.write(((arc >> shift) & 0x7f) | 0x80);
        }
      }
      bytes.write(arc & 0x7f);
    }
    return value(0x06, bytes.toByteArray());
  }

  /** RFC 5280, 4.1.2.5: two digits for the year until 2049, then four. */
  public static byte[] time(Instant instant) {
    ZonedDateTime utc = instant.atZone(ZoneOffset.UTC);
    boolean two = utc.getYear() < 2050;
    String text = (two ? SHORT_TIME : LONG_TIME).format(utc);
    return value(two ? 0x17 : 0x18, text.getBytes(StandardCharsets.US_ASCII));
  }

  public static byte[] explicit(int tag, byte[] part) {
    return value(CONTEXT | CONSTRUCTED | tag, part);
  }

  public static byte[] implicit(int tag, byte[] bytes) {
    return value(CONTEXT | tag, bytes);
  }

  private static byte[] value(int tag, byte[]... parts) {
    var content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    var bytes = new ByteArrayOutputStream();
    bytes.write(tag);
    int length = content.size();
    if (length < 0x80) {
      bytes.write(length);
    } else if (length < 0x100) {
      bytes.write(0x81);
      bytes.write(length);
    } else {
      bytes.write(0x82);
      bytes.write(length >> 8);
      bytes.write(length);
    }
    bytes.writeBytes(content.toByteArray());
    return bytes.toByteArray();
  }
}
