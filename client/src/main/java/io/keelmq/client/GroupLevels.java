package io.keelmq.client;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.v1.ReplicaStatus;
import java.util.List;

/**
 * The feature level of a group and the possible ones, from the status of its replicas. Immutable.
 *
 * @param now the highest that a replica has applied; 0: none has reported
 * @param supported by all replicas that answer, including limits set by operators
 * @param possible by the versions of all replicas that answer, without such limits
 */
public record GroupLevels(int now, int supported, int possible) {

  public static GroupLevels of(GroupState group) {
    List<ReplicaStatus> reported =
        group.replicas().stream()
            .flatMap(replica -> replica.status().stream())
            .filter(status -> !status.getPeerId().isEmpty())
            .toList();
    return new GroupLevels(
        reported.stream().mapToInt(GroupLevels::now).max().orElse(0),
        reported.stream().mapToInt(GroupLevels::most).min().orElse(0),
        reported.stream().mapToInt(GroupLevels::newest).min().orElse(0));
  }

  /** The level of one replica. One that has not started reports 0, which counts as 1. */
  public static int now(ReplicaStatus status) {
    return Math.max(1, status.getFeatureLevel());
  }

  public static int most(ReplicaStatus status) {
    return Math.max(1, status.getFeatureLevelMost());
  }

  public static int newest(ReplicaStatus status) {
    return Math.max(most(status), status.getFeatureLevelNewest());
  }

  /** For display: the level, and what keeps the group from a higher one. */
  public String text() {
    if (now == 0) {
      return "-";
    }
    if (supported > now) {
      return now + ", rises to " + supported;
    }
    return possible > now ? now + ", limited; " + possible + " is possible" : String.valueOf(now);
  }
}
