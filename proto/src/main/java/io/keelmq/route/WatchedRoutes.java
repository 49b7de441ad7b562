package io.keelmq.route;

import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Routes;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.TopicRoute;
import io.keelmq.v1.WatchRoutesRequest;
import java.util.HashMap;
import java.util.Map;

/**
 * The topics that the watch on one name server has brought, to which its next changes refer. For
 * one thread.
 */
public final class WatchedRoutes {

  private final Map<String, TopicList> byGroup = new HashMap<>();

  /** The request for a new watch, which begins with whole lists. */
  public WatchRoutesRequest begin() {
    byGroup.clear();
    return WatchRoutesRequest.newBuilder().setTakesTopicChanges(true).build();
  }

  /**
   * A table with the next message of the watch; see {@link RouteTable#with(java.util.Collection)}.
   */
  public RouteTable merge(RouteTable table, Routes routes) {
    return table.with(routes.getGroupsList(), route -> topicsOf(route, table));
  }

  private TopicList topicsOf(BrokerGroupRoute route, RouteTable table) {
    String group = route.getBrokerGroup();
    TopicList topics =
        route.hasTopicChanges()
            ? byGroup
                .getOrDefault(group, TopicList.EMPTY)
                .with(shared(route.getTopicChanges(), table.topicsOf(group)))
            : table.wholeList(route);
    // A route without a version is only about the replicas.
    if (route.getTopicsVersion() > 0
        && (byGroup.containsKey(group) || byGroup.size() < RouteTable.MAX_GROUPS)) {
      byGroup.put(group, topics);
    }
    return topics;
  }

  /** Each name server sends the same topics. One object stands for all of them. */
  private static TopicChanges shared(TopicChanges changes, TopicList known) {
    TopicChanges.Builder shared = changes.toBuilder().clearChanged();
    for (TopicRoute topic : changes.getChangedList()) {
      shared.addChanged(known.find(topic.getTopic()).filter(topic::equals).orElse(topic));
    }
    return shared.build();
  }
}
