package io.keelmq.client.cli.base;

import io.keelmq.client.ReadMessage;
import io.keelmq.common.Gzip;
import io.keelmq.common.Json;
import io.keelmq.common.Sizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Writes messages, one per line. For one thread. */
public final class MessageWriter {
  /** How a message is written. */
  public enum Form {
    TABLE,
    JSON,
    /** The body's stored bytes and a line feed. */
    RAW,
    /** The whole body as text, with its controls escaped. */
    TEXT;

    /** The form that the options of a command select. Raw bytes could control a terminal. */
    public static Form of(CliCommand command, boolean raw) {
      if (raw) {
        return command.console().outIsTerminal() ? TEXT : RAW;
      }
      return command.json() ? JSON : TABLE;
    }
  }

  /**
   * A column and JSON fields that a command adds to a message.
   *
   * @param head of its column
   * @param width of its column
   * @param fields adds the value to the JSON object
   */
  public record Extra(String head, int width, String cell, Consumer<Json> fields) {}

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);
  private static final String[] HEADS = {"QUEUE", "OFFSET", "STORED", "KEY", "BODY"};
  private static final int[] WIDTHS = {5, 10, 24, 12, 0};

  /** A table shows this many characters of a body or of the keys. */
  private static final int MAX_CELL = 200;

  private final Output out;
  private final Form form;
  private boolean headPrinted;

  public MessageWriter(Output out, Form form) {
    this.out = out;
    this.form = form;
  }

  /**
   * @param extras the same columns in the same order on each call
   */
  public void write(ReadMessage message, Extra... extras) {
    switch (form) {
      case RAW -> out.line(message.bodyBytes());
      case TEXT -> out.line(message.bodyText());
      case JSON -> {
        Json json = json(message);
        for (Extra extra : extras) {
          extra.fields().accept(json);
        }
        out.line(json);
      }
      case TABLE -> row(message, extras);
    }
  }

  private Json json(ReadMessage message) {
    var json =
        new Json()
            .put("topic", message.topic())
            .put("queue", message.queue())
            .put("offset", message.offset())
            .put("store_time", time(message.storeTime()));
    if (message.bornTime().equals(Instant.EPOCH)) {
      json.putNull("born_time");
    } else {
      json.put("born_time", time(message.bornTime()));
    }
    json.put("message_id", message.messageId())
        .putTexts("keys", message.keys())
        .put("tag", message.tag())
        .put("message_group", message.messageGroup())
        // Sorted, so that a message always gives the same line.
        .putTexts("properties", new TreeMap<>(message.properties()));
    if (!message.traceContext().isEmpty()) {
      json.put("trace_context", message.traceContext());
    }
    return putBody(json, message);
  }

  private void row(ReadMessage message, Extra... extras) {
    var widths = new int[HEADS.length + extras.length];
    var heads = new String[widths.length];
    String key = message.keys().isEmpty() ? "-" : String.join(",", message.keys());
    String[] own = {
      Integer.toString(message.queue()),
      Long.toString(message.offset()),
      time(message.storeTime()),
      Table.printable(cut(key, "...")),
      Table.printable(body(message))
    };
    var cells = new String[widths.length];
    // Extra columns follow the offset. The body stays last, because its length varies.
    for (int i = 0; i < widths.length; i++) {
      int extra = i - 2;
      if (extra >= 0 && extra < extras.length) {
        widths[i] = extras[extra].width();
        heads[i] = extras[extra].head();
        cells[i] = Table.printable(extras[extra].cell());
      } else {
        int from = extra < 0 ? i : i - extras.length;
        widths[i] = WIDTHS[from];
        heads[i] = HEADS[from];
        cells[i] = own[from];
      }
    }
    if (!headPrinted) {
      headPrinted = true;
      out.line(Table.line(heads, widths));
    }
    out.line(Table.line(cells, widths));
  }

  /** Adds the stored body, and the unpacked one if it is gzip. */
  public static Json putBody(Json json, ReadMessage message) {
    put(json, "body", message.bodyBytes());
    if (!message.isGzip()) {
      return json;
    }
    json.put("gzip", true);
    try {
      return put(json, "unpacked_body", message.unpackedBody(Gzip.MAX_BYTES));
    } catch (IOException e) {
      return json.put("unpack_error", e.getMessage());
    }
  }

  /** Adds the bytes as text, or in Base64 if they are not UTF-8. */
  private static Json put(Json json, String name, byte[] bytes) {
    Optional<String> text = text(bytes);
    return text.isPresent()
        ? json.put(name, text.get())
        : json.put(name + "_base64", Base64.getEncoder().encodeToString(bytes));
  }

  /** For a table: the start of the unpacked body as text, or its size if it is not UTF-8. */
  public static String body(ReadMessage message) {
    try {
      byte[] body = message.unpackedBody(Gzip.MAX_BYTES);
      return text(body)
          .map(text -> cut(text, "... (" + Sizes.text(body.length) + "; -o json shows all)"))
          .orElseGet(() -> "(" + body.length + " bytes, not UTF-8)");
    } catch (IOException e) {
      return "(" + message.bodySize() + " bytes of gzip: " + e.getMessage() + ")";
    }
  }

  private static String cut(String text, String mark) {
    return text.codePointCount(0, text.length()) <= MAX_CELL
        ? text
        : text.substring(0, text.offsetByCodePoints(0, MAX_CELL)) + mark;
  }

  /** Empty if the bytes are not UTF-8. */
  public static Optional<String> text(byte[] body) {
    try {
      return Optional.of(
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(body)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  public static String time(long epochMillis) {
    return time(Instant.ofEpochMilli(epochMillis));
  }

  public static String time(Instant time) {
    return TIME.format(time);
  }
}
