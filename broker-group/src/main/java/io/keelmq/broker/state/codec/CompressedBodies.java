package io.keelmq.broker.state.codec;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.util.Native;
import com.google.protobuf.ByteString;
import io.keelmq.v1.CompressedBody;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import net.jpountz.lz4.LZ4Factory;

/**
 * Inflates checked bodies of a known size straight into their place. The streams of LZ4 and zstd,
 * which check a send, allocate megabytes for each body. Stateless.
 */
public final class CompressedBodies {

  // An LZ4 frame has a magic number, flags, a block size, optional fields and a checksum, then
  // blocks.
  private static final int LZ4_FLAGS_AT = 4;
  private static final int LZ4_HEADER_BYTES = 7;
  private static final int LZ4_HAS_CONTENT_SIZE = 1 << 3;
  private static final int LZ4_HAS_BLOCK_CHECKSUMS = 1 << 4;
  private static final int LZ4_PLAIN_BLOCK = 1 << 31;

  private CompressedBodies() {}

  /**
   * Loads zstd's library, which takes a temporary file. At the first read the disk may be full.
   *
   * @throws LinkageError if that fails; each read of such a body tries again
   */
  public static void loadLibrary() {
    Native.load();
  }

  /**
   * Whether readers would get the plain body. A stream also accepts rare forms, such as a skippable
   * LZ4 frame before the data. Those must be stored plain.
   *
   * @param plain what the stream of the method has returned
   */
  public static boolean canRestore(CompressedBody body, ByteString plain) {
    // The stream of zlib uses the same decoder.
    return body.getMethod() == CompressedBody.Method.ZLIB || inflatesTo(body, plain);
  }

  /**
   * Like {@link #canRestore}, for any bytes. It inflates no more than the size of the plain body.
   */
  public static boolean inflatesTo(CompressedBody body, ByteString plain) {
    var restored = ByteBuffer.allocate(plain.size());
    try {
      inflate(body.getMethod(), body.getData().asReadOnlyByteBuffer().slice(), restored);
      return restored.flip().equals(plain.asReadOnlyByteBuffer());
    } catch (IOException unreadable) {
      return false;
    }
  }

  /**
   * @param body from byte 0 on
   * @param plain on the heap, and filled from byte 0 to its limit
   */
  static void inflate(CompressedBody.Method method, ByteBuffer body, ByteBuffer plain)
      throws IOException {
    try {
      switch (method) {
        case ZLIB -> zlib(body, plain);
        case LZ4 -> lz4(withArray(body).order(ByteOrder.LITTLE_ENDIAN), plain);
        case ZSTD -> zstd(withArray(body), plain);
        case UNRECOGNIZED -> throw new IOException("expected zlib, LZ4 or zstd");
      }
    } catch (DataFormatException | RuntimeException | LinkageError e) {
      throw new IOException(method + ": " + e, e);
    }
    if (plain.hasRemaining()) {
      throw new IOException("expected " + plain.limit() + " bytes, found " + plain.position());
    }
  }

  private static void zlib(ByteBuffer body, ByteBuffer plain) throws DataFormatException {
    var inflater = new Inflater();
    try {
      inflater.setInput(body);
      inflater.inflate(plain);
    } finally {
      inflater.end();
    }
  }

  private static void lz4(ByteBuffer frame, ByteBuffer plain) {
    int flags = frame.get(LZ4_FLAGS_AT);
    int checksumBytes = (flags & LZ4_HAS_BLOCK_CHECKSUMS) == 0 ? 0 : Integer.BYTES;
    frame.position(LZ4_HEADER_BYTES + ((flags & LZ4_HAS_CONTENT_SIZE) == 0 ? 0 : Long.BYTES));
    while (plain.hasRemaining()) {
      int size = frame.getInt();
      ByteBuffer block = frame.slice(frame.position(), size & ~LZ4_PLAIN_BLOCK);
      frame.position(frame.position() + block.limit() + checksumBytes);
      if ((size & LZ4_PLAIN_BLOCK) == 0) {
        LZ4Factory.safeInstance().safeDecompressor().decompress(block, plain);
      } else {
        plain.put(block);
      }
    }
  }

  private static void zstd(ByteBuffer body, ByteBuffer plain) {
    // If the class Zstd loaded the library, one failure would last until the process ends.
    Native.load();
    plain.position(
        (int)
            Zstd.decompressByteArray(
                plain.array(),
                plain.arrayOffset(),
                plain.limit(),
                body.array(),
                body.arrayOffset(),
                body.limit()));
  }

  private static ByteBuffer withArray(ByteBuffer bytes) {
    return bytes.hasArray() ? bytes : ByteBuffer.allocate(bytes.limit()).put(bytes).flip();
  }
}
