package io.keelmq.local;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.GroupLevels;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/** The feature levels that the groups of a cluster reach after an upgrade. Stateless. */
public final class ReachedLevels {

  private ReachedLevels() {}

  /** The levels by group, once none can rise further, or at the latest after {@code limit}. */
  public static SortedMap<String, GroupLevels> await(KeelClient client, Duration limit) {
    var reached = new TreeMap<String, GroupLevels>();
    Waiting.until(
        limit,
        () -> {
          sample(client, reached);
          return !reached.isEmpty()
              && reached.values().stream().allMatch(level -> level.now() >= level.supported());
        });
    return reached;
  }

  private static void sample(KeelClient client, SortedMap<String, GroupLevels> reached) {
    try {
      for (GroupState group : client.admin().clusterStatus().groups()) {
        reached.put(group.route().getBrokerGroup(), GroupLevels.of(group));
      }
    } catch (KeelException e) {
      // Name servers that have just restarted may not know the groups yet.
      reached.clear();
    }
  }
}
