package io.keelmq.common;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Forces what was written by name, without an open channel. Stateless. */
public final class Fsync {

  private Fsync() {}

  /** Syncs a file, or the directory entries of a folder. */
  public static void force(Path fileOrFolder) throws IOException {
    try (var channel = FileChannel.open(fileOrFolder)) {
      channel.force(true);
    }
  }
}
