package io.keelmq.broker.replica.datadir;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.EnumOutter.ErrorType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import io.keelmq.broker.replica.datadir.VoteFile.Vote;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JRaft's interface for term and vote, backed by {@link VoteFile}. When a method returns true, the
 * data is on disk. If it cannot write, the replica ends: it must not cast a vote that it could
 * forget. JRaft calls it under its node's lock.
 */
public final class VoteStorage implements RaftMetaStorage {

  private static final Logger LOG = LoggerFactory.getLogger(VoteStorage.class);

  private final VoteFile file;
  private final ReserveFile reserve;
  private final PeerId self;
  private final BooleanSupplier mayTakeOver;
  private Vote vote = Vote.NONE;
  private NodeImpl node;

  /**
   * @param reserve released when the disk has no space for a vote
   * @param mayTakeOver whether this replica may vote for itself when a leader transfers leadership
   *     to it; its priority decides whether it may stand for election by itself
   */
  public VoteStorage(
      Path metaFolder, ReserveFile reserve, PeerId self, BooleanSupplier mayTakeOver) {
    this.file = new VoteFile(metaFolder);
    this.reserve = reserve;
    this.self = self;
    this.mayTakeOver = mayTakeOver;
  }

  @Override
  public boolean init(RaftMetaStorageOptions options) {
    node = options.getNode();
    try {
      vote = file.read().orElse(Vote.NONE);
      return true;
    } catch (IOException | UnusableFolderException e) {
      LOG.error("cannot read term and vote", e);
      return false;
    }
  }

  @Override
  public void shutdown() {
    // Everything that was set is on disk.
  }

  @Override
  public boolean setTerm(long term) {
    return set(new Vote(term, vote.votedFor()));
  }

  @Override
  public long getTerm() {
    return vote.term();
  }

  @Override
  public boolean setVotedFor(PeerId peer) {
    return set(new Vote(vote.term(), peer));
  }

  @Override
  public PeerId getVotedFor() {
    return vote.votedFor();
  }

  @Override
  public boolean setTermAndVotedFor(long term, PeerId peer) {
    return set(new Vote(term, peer));
  }

  private boolean set(Vote next) {
    if (next.votedFor().equals(self) && !mayTakeOver.getAsBoolean()) {
      // JRaft then steps down without requesting votes. It keeps its own vote in memory, so it
      // votes for no other replica.
      LOG.info(
          "not standing for election in term {}: the disk stalls, or the log's tail is in doubt",
          next.term());
      // JRaft stays in that term and accepts entries of it, so the term must be on disk for a
      // restart.
      store(new Vote(next.term(), PeerId.emptyPeer()));
      return false;
    }
    return store(next);
  }

  private boolean store(Vote next) {
    // Also if the disk refuses it: a promise made in memory must not be taken back.
    vote = next;
    try {
      write(next);
      return true;
    } catch (IOException e) {
      LOG.error("cannot write term and vote", e);
      node.onError(
          new RaftException(
              ErrorType.ERROR_TYPE_META,
              RaftError.EIO,
              "term and vote cannot be written: %s",
              e.toString()));
      return false;
    }
  }

  /** Retries once, into a new file, if the disk was full and the reserve could be released. */
  private void write(Vote next) throws IOException {
    try {
      file.write(next);
    } catch (IOException e) {
      if (StorageFailure.of(e) != StorageFailure.FULL || !reserve.release()) {
        throw e;
      }
      file.write(next);
    }
  }
}
