package io.keelmq.server.tls;

import io.keelmq.common.Fsync;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;

/**
 * The certificate and key of a server, for TLS clients. Immutable.
 *
 * @param chainPem certificates, the server's own first
 * @param keyPem its private key, PKCS #8
 * @param source the origin of the certificate, for errors
 */
public record ServerCertificate(String chainPem, String keyPem, String source) {

  static final String CHAIN_FILE = "server.crt";
  static final String KEY_FILE = "server.key";

  private static final long MAX_FILE_BYTES = 1 << 20;

  /**
   * Reads the self-signed certificate of a folder, or creates it. Only the owner of the process can
   * read the key. Durable on return, so that the server has the same certificate after a power
   * loss.
   *
   * @param hosts names and addresses for a new certificate
   */
  public static ServerCertificate selfSigned(Path folder, List<String> hosts, Instant now)
      throws IOException {
    Path chain = folder.resolve(CHAIN_FILE);
    Path key = folder.resolve(KEY_FILE);
    // The certificate is written last: if it exists, the key exists too. Earlier versions did not
    // sync the files, so a power loss may have left them empty.
    if (isEmpty(chain) || isEmpty(key)) {
      ServerCertificate made = fresh(hosts, now);
      Files.createDirectories(folder);
      sync(folder.toAbsolutePath().getParent());
      write(key, made.keyPem(), "rw-------");
      write(chain, made.chainPem(), "rw-r--r--");
    }
    return new ServerCertificate(
        read(chain), read(key), "the self-signed certificate in " + folder);
  }

  /** Creates a self-signed certificate that is not stored. */
  public static ServerCertificate fresh(List<String> hosts, Instant now) {
    NewCertificate made = NewCertificate.selfSigned(hosts, now);
    return new ServerCertificate(
        made.certificatePem(), made.keyPem(), "the certificate created at startup");
  }

  /** Omits the key. */
  @Override
  public String toString() {
    return source;
  }

  private static boolean isEmpty(Path file) throws IOException {
    return !Files.exists(file) || Files.size(file) == 0;
  }

  private static String read(Path file) throws IOException {
    if (Files.size(file) > MAX_FILE_BYTES) {
      throw new IOException(file + " has more than " + MAX_FILE_BYTES + " bytes");
    }
    return Files.readString(file);
  }

  /** Writes a file atomically and durably. It has its final permissions from the start. */
  static void write(Path file, String text, String rights) throws IOException {
    Path draft = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(draft);
    boolean posix = Files.getFileStore(file.getParent()).supportsFileAttributeView("posix");
    if (posix) {
      Files.createFile(
          draft, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(rights)));
    } else {
      Files.createFile(draft);
    }
    try (var channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
      var buffer = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      channel.force(true);
    }
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    sync(file.toAbsolutePath().getParent());
  }

  /** Syncs the directory entries of a folder, if the system supports it. */
  private static void sync(Path folder) throws IOException {
    if (!Files.getFileStore(folder).supportsFileAttributeView("posix")) {
      return;
    }
    Fsync.force(folder);
  }
}
