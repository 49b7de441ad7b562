package io.keelmq.broker.replica.datadir;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.LocalStorageOutter.StablePBMeta;
import com.alipay.sofa.jraft.storage.io.ProtoBufFile;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import io.keelmq.broker.replica.snapshot.SnapshotInfo;
import io.keelmq.fuzz.Fuzz;
import io.keelmq.fuzz.Samples;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.RealDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The small files of a data folder and of its snapshots. */
class FolderFuzzTest {

  private static final String LISTING = Snapshot.JRAFT_SNAPSHOT_META_FILE;

  @TempDir Path folder;

  @Test
  void readsOrRefusesAnIdentity() throws IOException {
    checksummed(IdentityFile.NAME)
        .file(folder.resolve(IdentityFile.NAME), file -> new IdentityFile(folder).read());
  }

  @Test
  void readsOrRefusesAVote() throws IOException {
    checksummed(VoteFile.NAME)
        .file(folder.resolve(VoteFile.NAME), file -> new VoteFile(folder).read());
  }

  @Test
  void refusesAVoteForBracketsWithoutAnAddress() throws IOException {
    byte[] vote = "keelmq-vote 1\nterm 1\nvoted [1]:10911:1\n".getBytes(UTF_8);
    Files.write(folder.resolve(VoteFile.NAME), Samples.withChecksumLine(vote));

    assertThrows(IncompleteFolderException.class, () -> new VoteFile(folder).read());
  }

  @Test
  void readsOrRefusesTheSealOfASnapshot() throws IOException {
    Files.write(folder.resolve(LISTING), newestListing());
    SnapshotSeal.write(new RealDisk(), folder);
    Path seal = folder.resolve(SnapshotSeal.NAME);

    checksummed(List.of(Files.readAllBytes(seal)))
        .file(seal, file -> SnapshotSeal.flaw(folder).isEmpty());
  }

  private static Fuzz checksummed(String name) throws IOException {
    return checksummed(Samples.golden(name));
  }

  private static Fuzz checksummed(List<byte[]> samples) {
    return Fuzz.of(samples)
        .repairing(Samples::withChecksumLine)
        .refusing(UnusableFolderException.class)
        .inputs(400);
  }

  @Test
  void readsOrRefusesAVoteInTheFormatOfJraft() throws IOException {
    Fuzz.of(List.of(Files.readAllBytes(writeJraftsVote())))
        .refusing(IncompleteFolderException.class)
        .inputs(400)
        .file(folder.resolve("raft_meta"), file -> new VoteFile(folder).read());
  }

  @Test
  void refusesAVoteOfJraftThatAnnouncesTwoGibibytes() throws IOException {
    Path file = writeJraftsVote();
    Files.write(file, withHugeLength(Files.readAllBytes(file), 0));

    assertThrows(IncompleteFolderException.class, () -> new VoteFile(folder).read());
  }

  private Path writeJraftsVote() throws IOException {
    Path file = folder.resolve("raft_meta");
    var vote = StablePBMeta.newBuilder().setTerm(7).setVotedfor("127.0.0.1:10911:1").build();
    assertTrue(new ProtoBufFile(file.toString()).save(vote, false));
    return file;
  }

  @Test
  void readsOrRefusesTheListingOfASnapshot() throws IOException {
    try (SegmentedLog log = emptyLog()) {
      Fuzz.of(List.of(newestListing()))
          .refusing(DamagedFolderException.class)
          .inputs(400)
          .file(listingFile(), file -> StoredMembers.read(log, folder));
    }
  }

  @Test
  void refusesAListingThatAnnouncesTwoGibibytes() throws IOException {
    byte[] listing = newestListing();
    int secondLengthAt = Integer.BYTES + ByteBuffer.wrap(listing).getInt();
    Files.write(listingFile(), withHugeLength(listing, secondLengthAt));

    try (SegmentedLog log = emptyLog()) {
      assertThrows(DamagedFolderException.class, () -> StoredMembers.read(log, folder));
    }
  }

  @Test
  void refusesAListingWithAMemberThatIsNotAnAddress() throws IOException {
    String listing = new String(newestListing(), ISO_8859_1).replace(":10911:", "x10911x");
    Files.writeString(listingFile(), listing, ISO_8859_1);

    try (SegmentedLog log = emptyLog()) {
      assertThrows(DamagedFolderException.class, () -> StoredMembers.read(log, folder));
    }
  }

  private static byte[] withHugeLength(byte[] file, int at) {
    return ByteBuffer.wrap(file).putInt(at, Integer.MAX_VALUE).array();
  }

  private static byte[] newestListing() throws IOException {
    return Samples.golden("snapshot_268/" + LISTING).get(0);
  }

  private Path listingFile() throws IOException {
    return Files.createDirectories(folder.resolve("snapshot_268")).resolve(LISTING);
  }

  private SegmentedLog emptyLog() {
    return SegmentedLog.open(SegmentedLogOptions.in(folder.resolve("log")), new RealDisk());
  }

  @Test
  void readsOrRefusesTheDescriptionOfASnapshot() throws IOException {
    Fuzz.of(Samples.golden(SnapshotFile.ABOUT))
        .refusing(IOException.class)
        .inputs(400)
        .file(folder.resolve(SnapshotFile.ABOUT), SnapshotInfo::read);
  }

  @Test
  void acceptsOnlyListedFilesInsideTheSnapshot() {
    Fuzz.of(
            "about=crc32c 89abcdef 96",
            "db/000015.sst=crc32c 89abcdef 1267",
            "log/00000000000000000001.seg=crc32c 89abcdef 64494 last 50 01234567")
        .refusing(BadSnapshotException.class)
        .text(line -> {
          int equals = line.indexOf('=');
          var listed = LocalFileMeta.newBuilder().setChecksum(line.substring(equals + 1));
          var file = SnapshotFile.of(line.substring(0, Math.max(0, equals)), listed.build());
          assertTrue(folder.resolve(file.name()).normalize().startsWith(folder), file.name());
          assertEquals(file, SnapshotFile.of(file.name(), file.listed()));
          return file;
        });
  }
}
