package io.keelmq.local.demo;

import io.keelmq.local.demo.DemoText.TextFile;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/**
 * Reassembles the text from the messages read, and counts errors. Owned by the reader's thread;
 * other threads may read the results only after that thread has ended, except {@link #received}.
 */
final class DemoAssembly {

  private final DemoText text;
  private final Map<String, Part> parts = new HashMap<>();
  private volatile long received;
  private long duplicated;
  private long outOfOrder;
  private long foreign;

  /** The received lines of one file. */
  private static final class Part {
    private final String[] lines;
    private int lastNumber = -1;

    Part(int lines) {
      this.lines = new String[lines];
    }
  }

  DemoAssembly(DemoText text) {
    this.text = text;
    for (TextFile file : text.files()) {
      parts.put(file.name(), new Part(file.lines().size()));
    }
  }

  /**
   * @param file the message's key
   * @param number of the line in its file, from 0
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // One writer.
  void add(String file, int number, String line) {
    Part part = parts.get(file);
    if (part == null || number < 0 || number >= part.lines.length) {
      foreign++;
    } else if (part.lines[number] != null) {
      duplicated++;
    } else {
      if (number < part.lastNumber) {
        outOfOrder++;
      }
      part.lastNumber = Math.max(part.lastNumber, number);
      part.lines[number] = line;
    }
    received = received + 1;
  }

  /** The number of messages so far, valid or not. Any thread may call this. */
  long received() {
    return received;
  }

  long duplicated() {
    return duplicated;
  }

  long outOfOrder() {
    return outOfOrder;
  }

  /** The number of messages that are not lines of the text. */
  long foreign() {
    return foreign;
  }

  long lost() {
    long lost = 0;
    for (Part part : parts.values()) {
      for (String line : part.lines) {
        if (line == null) {
          lost++;
        }
      }
    }
    return lost;
  }

  /** The checksum of the lines received, computed like {@link DemoText#sha256}. */
  String sha256() {
    MessageDigest digest = DemoText.newDigest();
    for (TextFile file : text.files()) {
      for (String line : parts.get(file.name()).lines) {
        if (line != null) {
          DemoText.update(digest, line);
        }
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
