package io.keelmq.client.cli.base;

import io.keelmq.common.Json;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * Standard output: UTF-8, written in blocks. Detects that the reader has closed the pipe.
 * Thread-safe: lines are never interleaved.
 */
public final class Output {
  private static final int BLOCK_BYTES = 64 << 10;

  /** The reader of standard output has closed the pipe. */
  public static final class ReaderGone extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ReaderGone(IOException cause) {
      super("the reader of standard output has closed the pipe", cause);
    }
  }

  private final OutputStream out;

  public Output(OutputStream out) {
    this.out = new BufferedOutputStream(out, BLOCK_BYTES);
  }

  /** Writes the text and a line feed. Escapes all controls but line feeds and tabs. */
  public void line(String text) {
    line(Table.escape(text, "\n\t").getBytes(StandardCharsets.UTF_8));
  }

  public void line(Json object) {
    line(object.toString());
  }

  /** Writes the bytes and a line feed. */
  public synchronized void line(byte[] bytes) {
    try {
      out.write(bytes);
      out.write('\n');
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** For picocli's help, whose colours must not be escaped. {@link #flush} reports a failure. */
  public PrintWriter forHelp() {
    return new PrintWriter(out, false, StandardCharsets.UTF_8);
  }

  public synchronized void flush() {
    try {
      out.flush();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static RuntimeException failure(IOException e) {
    String why = String.valueOf(e.getMessage());
    if (why.contains("Broken pipe")) {
      return new ReaderGone(e);
    }
    return new CliError(
        ExitCodes.FAILED,
        "OUTPUT_FAILED",
        "cannot write to standard output (" + why + "): check the device that it is redirected to",
        e);
  }
}
