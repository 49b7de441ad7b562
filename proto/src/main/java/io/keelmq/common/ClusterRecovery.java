package io.keelmq.common;

import io.keelmq.common.BackupRestorer.Layout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.Consumer;

/**
 * Creates the data folders of a new cluster from those that have survived the loss of a majority.
 * The broker library implements it, as it does {@link BackupRestorer}.
 */
public interface ClusterRecovery {

  /**
   * What has survived of a broker group.
   *
   * @param node whose replica has the most of it
   * @param index the last log entry that the new cluster gets
   * @param time the log time of the last change that it gets
   * @param entriesLeftOut after {@code index}. They follow a change of the catalogue that the
   *     replica of the first group lacks
   * @param movingTopics those with a queue that was moving, which can leave a gap in a message
   *     group
   * @param clusterId of the old cluster
   * @param voters the client addresses of the group's old voters
   */
  record Survived(
      String brokerGroup,
      String node,
      long index,
      Instant time,
      long entriesLeftOut,
      List<String> movingTopics,
      String clusterId,
      List<String> voters) {

    public Survived {
      movingTopics = List.copyOf(movingTopics);
      voters = List.copyOf(voters);
    }
  }

  /**
   * Creates {@code target/NODE} for each member, to use as its {@code data.dir}. Durable on return.
   *
   * @param dataFolders of stopped brokers of one cluster. They are only read
   * @param target an empty or new folder
   * @param clusterId id of the new cluster, random and unique
   * @param consent gets all groups, the first group first, before the messages are copied. It
   *     throws to cancel
   * @return what {@code consent} has got
   * @throws IOException if a folder is in use or damaged, or the folders do not fit together; do
   *     not use the target then
   * @throws IllegalArgumentException if the layout or the target is invalid, with the reason
   */
  List<Survived> recover(
      List<Path> dataFolders,
      Path target,
      String clusterId,
      Layout layout,
      Consumer<List<Survived>> consent)
      throws IOException;

  /** Empty if the broker library is not on the class path. */
  static Optional<ClusterRecovery> find() {
    return ServiceLoader.load(ClusterRecovery.class).findFirst();
  }
}
