package io.keelmq.client.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.keelmq.client.RequestRejected;
import io.keelmq.common.BackupManifest;
import io.keelmq.common.DamagedBackupException;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.CopySnapshotRequest;
import io.keelmq.v1.CopySnapshotResponse;
import io.keelmq.v1.SnapshotFile;
import io.keelmq.v1.SnapshotHeader;
import io.keelmq.v1.SnapshotPiece;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Valid and invalid snapshots that a replica sends. */
class BackupDownloadTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1_000));
  private static final String SEGMENT = "log/00000000000000000001.seg";

  @TempDir Path temp;

  private final List<CopySnapshotResponse> events = new ArrayList<>();
  private Server server;
  private ManagedChannel channel;
  private boolean breaksOff;
  private volatile List<String> offered = List.of();

  @BeforeEach
  void start() throws IOException {
    var admin =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void copySnapshot(
              CopySnapshotRequest request, StreamObserver<CopySnapshotResponse> caller) {
            offered = request.getBaseFilesList().stream().map(SnapshotFile::getName).toList();
            events.forEach(caller::onNext);
            if (breaksOff) {
              caller.onError(StatusDetails.toException(Code.PRECONDITION_FAILED, "busy"));
            } else {
              caller.onCompleted();
            }
          }
        };
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(admin)
            .build()
            .start();
    channel =
        Grpc.newChannelBuilder("127.0.0.1:" + server.getPort(), InsecureChannelCredentials.create())
            .build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void writesFilesAndThenTheManifest() throws IOException {
    header(file("about", "whose"), file("db/CURRENT", ""), file(SEGMENT, "messages"));
    piece(0, "who");
    piece(0, "se");
    piece(2, "messages");
    Path folder = temp.resolve("b");

    BackupManifest manifest =
        new BackupDownload(folder, Optional.empty(), CLOCK).from(channel, LIMIT);

    assertEquals(manifest, BackupManifest.read(folder));
    assertEquals(List.of(), manifest.flaws(folder));
    assertEquals("whose", Files.readString(folder.resolve("about")));
    assertEquals(0, Files.size(folder.resolve("db/CURRENT")));
    assertEquals(17, manifest.index());
    assertEquals(1_000, manifest.takenMillis());
  }

  @Test
  void rejectsAFileThatDiffersFromTheListing() throws IOException {
    header(file("about", "whose"), file(SEGMENT, "messages"));
    piece(0, "whose");
    piece(1, "massages");

    assertTrue(refusal().contains(SEGMENT + " has 8 bytes"));
  }

  @Test
  void rejectsATruncatedFile() throws IOException {
    header(file("about", "whose"), file(SEGMENT, "messages"));
    piece(0, "whose");

    assertTrue(refusal().contains(SEGMENT + " has 0 bytes"));
  }

  @Test
  void rejectsFileNamesOutsideTheFolder() throws IOException {
    header(file("../about", "whose"));
    piece(0, "whose");

    assertTrue(refusal().contains("an invalid snapshot listing"));
    assertFalse(Files.exists(temp.resolve("about")));
  }

  @Test
  void rejectsAnEmptyAnswer() throws IOException {
    assertTrue(refusal().contains("no files"));
  }

  @Test
  void reportsTheReplicasRefusalAndLeavesNoBackup() throws IOException {
    breaksOff = true;
    header(file("about", "whose"));
    Path folder = temp.resolve("b");
    var download = new BackupDownload(folder, Optional.empty(), CLOCK);

    var failure = assertThrows(RequestRejected.class, () -> download.from(channel, LIMIT));

    assertTrue(failure.getMessage().contains("busy"), failure.getMessage());
    assertThrows(DamagedBackupException.class, () -> BackupManifest.read(folder));
  }

  @Test
  void rejectsAFolderThatIsNotEmpty() throws IOException {
    Files.createFile(temp.resolve("something"));

    assertThrows(IOException.class, () -> new BackupDownload(temp, Optional.empty(), CLOCK));
  }

  @Test
  void linksTheFilesOfItsBaseAndOutlivesIt() throws IOException {
    Path base = base();
    // Another replica has other bytes for the same entries.
    header(file("about", "later"), inBase(file(SEGMENT, "other bytes")));
    piece(0, "later");
    Path folder = temp.resolve("b");

    BackupManifest manifest = onTopOf(base, folder);

    assertEquals(List.of("about", SEGMENT), offered);
    assertTrue(Files.isSameFile(base.resolve(SEGMENT), folder.resolve(SEGMENT)));
    Files.delete(base.resolve(SEGMENT));
    assertEquals(List.of(), manifest.flaws(folder));
    assertEquals("messages", Files.readString(folder.resolve(SEGMENT)));
    assertEquals("whose", Files.readString(base.resolve("about")));
  }

  @Test
  void doesNotRelyOnAFileThatTheBaseHasLost() throws IOException {
    Path base = base();
    Files.writeString(base.resolve(SEGMENT), "mess");
    header(inBase(file(SEGMENT, "messages")));

    var failure =
        assertThrows(DamagedBackupException.class, () -> onTopOf(base, temp.resolve("b")));

    assertEquals(List.of("about"), offered);
    assertTrue(failure.getMessage().contains("which the base lacks"), failure.getMessage());
  }

  @Test
  void rejectsABaseOfAnotherCluster() throws IOException {
    Path base = base();
    header(inBase(file(SEGMENT, "messages")));
    var other = events.remove(0).toBuilder();
    other.getHeaderBuilder().setClusterId("c2");
    events.add(other.build());

    var failure = assertThrows(IOException.class, () -> onTopOf(base, temp.resolve("b")));

    assertTrue(failure.getMessage().contains("of cluster c1, expected"), failure.getMessage());
  }

  private Path base() throws IOException {
    header(file("about", "whose"), file(SEGMENT, "messages"));
    piece(0, "whose");
    piece(1, "messages");
    Path base = temp.resolve("base");
    new BackupDownload(base, Optional.empty(), CLOCK).from(channel, LIMIT);
    events.clear();
    return base;
  }

  private BackupManifest onTopOf(Path base, Path folder) throws IOException {
    return new BackupDownload(folder, Optional.of(BackupBase.read(base)), CLOCK)
        .from(channel, LIMIT);
  }

  private static SnapshotFile inBase(SnapshotFile file) {
    return file.toBuilder().setInBase(true).build();
  }

  private String refusal() throws IOException {
    Path folder = temp.resolve("b");
    var download = new BackupDownload(folder, Optional.empty(), CLOCK);
    var failure = assertThrows(DamagedBackupException.class, () -> download.from(channel, LIMIT));
    assertFalse(Files.exists(folder.resolve(BackupManifest.NAME)));
    return failure.getMessage();
  }

  private void header(SnapshotFile... files) {
    events.add(
        CopySnapshotResponse.newBuilder()
            .setHeader(
                SnapshotHeader.newBuilder()
                    .setClusterId("c1")
                    .setBrokerGroup("g0")
                    .setNode("n2")
                    .setSoftwareVersion("1.0")
                    .setIndex(17)
                    .setTerm(3)
                    .addAllFiles(List.of(files)))
            .build());
  }

  private static SnapshotFile file(String name, String content) {
    var crc = new CRC32C();
    crc.update(content.getBytes(StandardCharsets.UTF_8));
    return SnapshotFile.newBuilder()
        .setName(name)
        .setBytes(content.length())
        .setCrc32C((int) crc.getValue())
        .build();
  }

  private void piece(int file, String data) {
    events.add(
        CopySnapshotResponse.newBuilder()
            .setPiece(
                SnapshotPiece.newBuilder().setFile(file).setData(ByteString.copyFromUtf8(data)))
            .build());
  }
}
