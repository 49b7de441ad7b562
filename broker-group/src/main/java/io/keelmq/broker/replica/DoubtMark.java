package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.Node;
import io.keelmq.broker.replica.jraft.TailDoubt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that carries a {@link TailDoubt} through restarts. The log's recovery creates it. It is
 * deleted here when the doubt has ended, or by an operator to end it. Changed by the replica's
 * timer; read by any thread.
 */
final class DoubtMark {

  private static final Logger LOG = LoggerFactory.getLogger(DoubtMark.class);

  final TailDoubt doubt;
  private volatile Optional<Path> file;

  /**
   * @param node empty until it runs
   */
  DoubtMark(ReplicaFolder folder, Supplier<Optional<Node>> node) throws IOException {
    this.file = folder.log().doubtMark();
    this.doubt =
        file.isEmpty()
            ? TailDoubt.none()
            : TailDoubt.of(
                folder.identity().orElseThrow().peerId(), folder.termAtOpen(), folder.log(), node);
    explanation().ifPresent(why -> LOG.warn("{}", why));
  }

  boolean exists() {
    return file.isPresent();
  }

  Optional<String> explanation() {
    return file.map(mark ->
        "the log's tail is in doubt (%s): this replica waits for a leader, or for all other voters; if one is gone for good, see \"Recover without a voter\" in operations.md"
            .formatted(mark));
  }

  void check() {
    if (file.isEmpty()) {
      return;
    }
    if (doubt.isSettled()) {
      LOG.info("the doubt about the log's tail has ended");
      delete(file.get());
      file = Optional.empty();
    } else if (Files.notExists(file.get()) && Files.isDirectory(file.get().getParent())) {
      LOG.warn(
          "{} was deleted: this replica votes, though it may lack acknowledged entries",
          file.get());
      doubt.end();
      file = Optional.empty();
    }
  }

  /** The deletion need not be durable: a mark that remains only makes the next start careful. */
  private static void delete(Path mark) {
    try {
      Files.deleteIfExists(mark);
    } catch (IOException e) {
      LOG.warn("{} cannot be deleted, so the next start is in doubt again", mark, e);
    }
  }
}
