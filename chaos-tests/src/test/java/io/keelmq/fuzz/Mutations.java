package io.keelmq.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Makes inputs: samples with one to four changes, and some random bytes. Used by one thread. */
final class Mutations {

  static final int MAX_BYTES = 64 << 10;

  private static final int MAX_FIELD_DEPTH = 8;
  private static final int MAX_VARINT_BYTES = 10;
  private static final Pattern WORD = Pattern.compile("[0-9]+|[A-Za-z]+");

  private static final List<Long> NUMBERS =
      List.of(
          0L,
          1L,
          -1L,
          127L,
          128L,
          65_535L,
          4L << 20,
          100L << 20,
          1L << 30,
          (1L << 31) - 9,
          (1L << 31) - 1,
          1L << 31,
          (1L << 32) - 1,
          1L << 32,
          Long.MAX_VALUE,
          Long.MIN_VALUE);

  private static final List<String> TEXTS =
      List.of(
          "",
          " ",
          "\n",
          "\r",
          "\0",
          "\\",
          "\\u0000",
          "\\ud800",
          "\\u",
          "'",
          "\"",
          "%s",
          "%",
          "..",
          "/",
          ":",
          "=",
          ",",
          "-",
          "#",
          "*",
          "||",
          "é",
          "٣",
          "\u2028",
          "\uFEFF",
          "😀",
          "1e2147483647",
          "1e-2147483647",
          "0.000000001",
          "99999999999999999999",
          "NaN",
          "null");

  /** Opening and closing parts. The last pair is a protobuf group. */
  private static final List<List<String>> NESTINGS =
      List.of(
          List.of("(", ")"),
          List.of("[", "]"),
          List.of("{\"a\":", "}"),
          List.of("NOT ", ""),
          List.of("{", "|"));

  private final List<byte[]> samples;
  private final Random random;

  Mutations(List<byte[]> samples, Random random) {
    this.samples = samples;
    this.random = random;
  }

  byte[] next() {
    if (random.nextInt(20) == 0) {
      return noise(random.nextInt(256));
    }
    byte[] input = any(samples);
    for (int left = random.nextBoolean() ? 1 : 1 + random.nextInt(4); left > 0; left--) {
      input = change(input, 0);
      input = Arrays.copyOf(input, Math.min(input.length, MAX_BYTES));
    }
    return input;
  }

  private byte[] change(byte[] in, int depth) {
    if (depth < MAX_FIELD_DEPTH && random.nextInt(3) > 0) {
      List<Field> fields = fields(in);
      if (!fields.isEmpty()) {
        return changeField(in, any(fields), depth);
      }
    }
    int at = random.nextInt(in.length + 1);
    int to = Math.min(in.length, at + 1 + random.nextInt(16));
    return switch (random.nextInt(13)) {
      case 0, 1 -> flipBit(in, at);
      case 2 -> Arrays.copyOf(in, at);
      case 3 -> replace(in, at, to);
      case 4 -> replace(in, at, at, noise(1 + random.nextInt(8)));
      case 5, 6 -> putNumber(in, at);
      case 7 -> replace(in, at, random.nextBoolean() ? to : in.length, partOf(any(samples)));
      case 8 -> replace(in, at, to, repeat(Arrays.copyOfRange(in, at, to), times()));
      case 9 -> nest(in, at, to);
      case 10 -> replace(in, at, at, text());
      default -> replaceWord(in);
    };
  }

  private byte[] flipBit(byte[] in, int at) {
    return at == in.length
        ? in
        : replace(in, at, at + 1, new byte[] {(byte) (in[at] ^ (1 << random.nextInt(8)))});
  }

  /** Overwrites 2, 4 or 8 bytes, often at a multiple of 4, where binary formats have lengths. */
  private byte[] putNumber(byte[] in, int near) {
    int at = random.nextBoolean() ? near : near & ~3;
    int width = Math.min(2 << random.nextInt(3), in.length - at);
    byte[] number = ByteBuffer.allocate(Long.BYTES).putLong(any(NUMBERS)).array();
    return replace(in, at, at + width, Arrays.copyOfRange(number, Long.BYTES - width, Long.BYTES));
  }

  private byte[] nest(byte[] in, int from, int to) {
    List<String> pair = any(NESTINGS);
    int depth = times();
    byte[] closed = replace(in, to, to, pair.get(1).repeat(depth).getBytes(UTF_8));
    return replace(closed, from, from, pair.get(0).repeat(depth).getBytes(UTF_8));
  }

  private byte[] replaceWord(byte[] in) {
    List<MatchResult> words = WORD.matcher(new String(in, ISO_8859_1)).results().toList();
    if (words.isEmpty()) {
      return in;
    }
    MatchResult word = any(words);
    return replace(in, word.start(), word.end(), text());
  }

  /** The positions of a protobuf field; {@code contentAt} is after the length, if it has one. */
  private record Field(int tag, int from, int valueAt, int contentAt, int to) {}

  /** Empty if the bytes are not a protobuf message. */
  private static List<Field> fields(byte[] message) {
    var fields = new ArrayList<Field>();
    var in = CodedInputStream.newInstance(message);
    try {
      while (!in.isAtEnd()) {
        int from = in.getTotalBytesRead();
        int tag = in.readTag();
        int valueAt = in.getTotalBytesRead();
        int contentAt = valueAt;
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          int length = in.readRawVarint32();
          contentAt = in.getTotalBytesRead();
          in.skipRawBytes(length);
        } else if (!in.skipField(tag)) {
          return List.of();
        }
        fields.add(new Field(tag, from, valueAt, contentAt, in.getTotalBytesRead()));
      }
      return fields;
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Changes one field and keeps the lengths around it correct. */
  private byte[] changeField(byte[] in, Field field, int depth) {
    byte[] whole = Arrays.copyOfRange(in, field.from(), field.to());
    return switch (random.nextInt(10)) {
      case 0 -> replace(in, field.from(), field.to());
      case 1 -> replace(in, field.from(), field.to(), repeat(whole, times()));
      case 2 -> {
        long tag =
            random.nextBoolean() ? field.tag() : (random.nextInt(40) << 3) | (field.tag() & 7);
        long highBits = random.nextInt(4) == 0 ? 1L << (32 + random.nextInt(32)) : 0;
        yield replace(in, field.from(), field.valueAt(), varint(tag | highBits));
      }
      default -> {
        if (field.contentAt() == field.valueAt()) {
          yield replace(in, field.valueAt(), field.to(), varint(any(NUMBERS)));
        }
        byte[] content = change(Arrays.copyOfRange(in, field.contentAt(), field.to()), depth + 1);
        yield replace(in, field.valueAt(), field.to(), varint(content.length), content);
      }
    };
  }

  /** Sometimes longer than necessary, which protobuf allows. */
  private byte[] varint(long value) {
    int leastBytes = random.nextInt(8) == 0 ? 1 + random.nextInt(MAX_VARINT_BYTES) : 1;
    var out = new ByteArrayOutputStream();
    long rest = value;
    while (rest >>> 7 != 0 || out.size() + 1 < leastBytes) {
      out.write((int) (rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    out.write((int) rest);
    return out.toByteArray();
  }

  private byte[] text() {
    return (random.nextInt(3) == 0 ? any(NUMBERS).toString() : any(TEXTS)).getBytes(UTF_8);
  }

  private byte[] partOf(byte[] sample) {
    int from = random.nextInt(sample.length + 1);
    return Arrays.copyOfRange(sample, from, from + random.nextInt(sample.length - from + 1));
  }

  private byte[] noise(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Mostly a small number, because long inputs are slow. */
  private int times() {
    return 2 + random.nextInt(random.nextInt(10) == 0 ? 30_000 : 1 << random.nextInt(9));
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static byte[] repeat(byte[] part, int times) {
    var out = new ByteArrayOutputStream();
    for (int i = 0; i < times && out.size() < MAX_BYTES / 2; i++) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }

  private static byte[] replace(byte[] in, int from, int to, byte[]... parts) {
    var out = new ByteArrayOutputStream();
    out.write(in, 0, from);
    Arrays.stream(parts).forEach(out::writeBytes);
    out.write(in, to, in.length - to);
    return out.toByteArray();
  }
}
