package io.keelmq.broker.serve.remoting.members;

import io.keelmq.v1.ListMemberIdsRequest;
import io.keelmq.v1.MemberIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** The members of one consumer group between two changes. Immutable. */
final class GroupMembers {

  private static final Comparator<Presence> ORDER =
      Comparator.comparing(Presence::clientId)
          .thenComparing(Presence::isQuiet)
          .thenComparing(Comparator.comparingLong(Presence::version).reversed())
          .thenComparing(Presence::broker);

  static final GroupMembers NONE = new GroupMembers(List.of());

  /** By client id. Of each client, the latest one on an open connection comes first. */
  final List<Presence> presences;

  /** The first presence of each client. */
  final List<Presence> best;

  private final Map<String, List<String>> topicsByClient = new HashMap<>();

  GroupMembers(List<Presence> reported) {
    presences = reported.stream().sorted(ORDER).toList();
    var first = new ArrayList<Presence>();
    for (Presence each : presences) {
      if (!topicsByClient.containsKey(each.clientId())) {
        topicsByClient.put(each.clientId(), each.topics());
        first.add(each);
      }
    }
    best = List.copyOf(first);
  }

  boolean hasClientsAndTopicsOf(GroupMembers other) {
    return topicsByClient.equals(other.topicsByClient);
  }

  /**
   * The clients that divide queues with the one that asks. Its request names no topic, and a client
   * would leave queues to members that never read them. So the answer has only those that share a
   * topic with it.
   */
  MemberIds ids(ListMemberIdsRequest request) {
    var topics = new HashSet<>(request.getTopicsList());
    if (topics.isEmpty()) {
      for (Presence each : best) {
        if (!each.consumer().getBroadcast()
            && each.connection().getHost().equals(request.getHost())) {
          topics.addAll(topicsByClient.get(each.clientId()));
        }
      }
    }
    var ids = MemberIds.newBuilder();
    for (Presence each : best) {
      if (!each.consumer().getBroadcast()
          && (topics.isEmpty()
              || !Collections.disjoint(topics, topicsByClient.get(each.clientId())))) {
        ids.addClientIds(each.clientId());
      }
    }
    return ids.build();
  }
}
