package io.keelmq.client.admin;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Context.CancellableContext;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.keelmq.client.route.Failures;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.common.Fsync;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.CopySnapshotRequest;
import io.keelmq.v1.CopySnapshotResponse;
import io.keelmq.v1.SnapshotFile;
import io.keelmq.v1.SnapshotHeader;
import io.keelmq.v1.SnapshotPiece;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/**
 * Downloads a snapshot of one replica to a folder, checks every file against the replica's listing,
 * and writes the manifest last. With a base, it downloads only the files that this lacks. Not
 * thread-safe; used once.
 */
public final class BackupDownload {

  private final Path folder;
  private final Optional<BackupBase> base;
  private final InstantSource clock;

  /** The files that came from the base, by name. */
  private final Map<String, BackupManifest.Entry> shared = new HashMap<>();

  private SnapshotHeader header = SnapshotHeader.getDefaultInstance();
  private int file = -1;
  private FileChannel channel;
  private long written;
  private CRC32C crc = new CRC32C();

  /**
   * @param folder empty or missing
   */
  public BackupDownload(Path folder, Optional<BackupBase> base, InstantSource clock)
      throws IOException {
    this.folder = folder;
    this.base = base;
    this.clock = clock;
    BackupManifest.requireEmpty(folder);
    Files.createDirectories(folder.resolve("db"));
    Files.createDirectories(folder.resolve("log"));
  }

  /**
   * @param limit for the whole download
   * @throws KeelException if the replica refuses, or the connection breaks
   * @throws IOException if the folder cannot be written
   * @throws DamagedBackupException if a file differs from the replica's listing
   */
  public BackupManifest from(io.grpc.Channel replica, Duration limit) throws IOException {
    CancellableContext call = Context.current().withCancellation();
    Context before = call.attach();
    try {
      Iterator<CopySnapshotResponse> events =
          ClientCalls.blockingServerStreamingCall(
              replica,
              AdminGrpc.getCopySnapshotMethod(),
              CallOptions.DEFAULT.withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS),
              base.map(BackupBase::request).orElse(CopySnapshotRequest.getDefaultInstance()));
      while (events.hasNext()) {
        take(events.next());
      }
      return finish();
    } catch (StatusRuntimeException e) {
      throw Failures.unwrap(e);
    } finally {
      call.detach(before);
      call.cancel(null);
      closeFile();
    }
  }

  private void take(CopySnapshotResponse event) throws IOException {
    if (event.hasHeader()) {
      header = event.getHeader();
      // Validates the file names before a file is created: they come from another machine.
      manifest();
      if (base.isPresent()) {
        base.get().requireSameLog(header);
      }
    } else if (event.hasPiece()) {
      take(event.getPiece());
    }
  }

  private void take(SnapshotPiece piece) throws IOException {
    while (file < piece.getFile()) {
      next();
    }
    if (file < 0 || file != piece.getFile()) {
      throw new DamagedBackupException("received file " + piece.getFile() + " after file " + file);
    }
    if (header.getFiles(file).getInBase()) {
      throw new DamagedBackupException(
          "received a piece of file " + file + ", which is in the base");
    }
    ByteBuffer data = piece.getData().asReadOnlyByteBuffer();
    crc.update(data.duplicate());
    while (data.hasRemaining()) {
      written += channel.write(data);
    }
  }

  /** Completes the current file and starts the next one. */
  private void next() throws IOException {
    endFile();
    file++;
    if (file >= header.getFilesCount()) {
      throw new DamagedBackupException("the replica sent more files than it listed");
    }
    String name = header.getFiles(file).getName();
    if (header.getFiles(file).getInBase()) {
      if (base.isEmpty()) {
        throw new DamagedBackupException("the replica left out " + name + ", but there is no base");
      }
      shared.put(name, base.get().share(name, folder));
      return;
    }
    channel =
        FileChannel.open(
            folder.resolve(name), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    written = 0;
    crc = new CRC32C();
  }

  private void endFile() throws IOException {
    if (file < 0 || header.getFiles(file).getInBase()) {
      return;
    }
    channel.force(true);
    closeFile();
    SnapshotFile listed = header.getFiles(file);
    if (written != listed.getBytes() || (int) crc.getValue() != listed.getCrc32C()) {
      throw new DamagedBackupException(
          "%s has %d bytes and checksum %08x, expected %d and %08x: the replica's disk may be damaged, back up another replica"
              .formatted(
                  listed.getName(),
                  written,
                  (int) crc.getValue(),
                  listed.getBytes(),
                  listed.getCrc32C()));
    }
  }

  private void closeFile() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }

  private BackupManifest finish() throws IOException {
    if (header.getFilesCount() == 0) {
      throw new DamagedBackupException("the replica sent no files");
    }
    while (file < header.getFilesCount() - 1) {
      next();
    }
    endFile();
    Fsync.force(folder.resolve("db"));
    Fsync.force(folder.resolve("log"));
    BackupManifest manifest = manifest();
    manifest.write(folder);
    return manifest;
  }

  private BackupManifest manifest() throws DamagedBackupException {
    List<BackupManifest.Entry> entries = new ArrayList<>();
    try {
      for (SnapshotFile listed : header.getFilesList()) {
        entries.add(shared.getOrDefault(listed.getName(), entry(listed)));
      }
      return new BackupManifest(
          header.getClusterId(),
          header.getBrokerGroup(),
          header.getNode(),
          header.getSoftwareVersion().isEmpty() ? "unknown" : header.getSoftwareVersion(),
          header.getIndex(),
          header.getTerm(),
          clock.millis(),
          entries);
    } catch (IllegalArgumentException e) {
      throw new DamagedBackupException(
          "the replica sent an invalid snapshot listing: " + e.getMessage());
    }
  }

  private static BackupManifest.Entry entry(SnapshotFile listed) {
    return new BackupManifest.Entry(
        listed.getName(),
        listed.getBytes(),
        listed.getCrc32C(),
        listed.getSealed()
            ? Optional.of(
                new BackupManifest.Content(listed.getLastIndex(), listed.getContentCrc32C()))
            : Optional.empty());
  }
}
