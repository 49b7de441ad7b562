package io.keelmq.nameserver;

import io.keelmq.common.HostPort;
import io.keelmq.common.ResourceNames;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.RemotingOffer;
import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.Spread;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.TopicRoute;
import io.keelmq.v1.Voter;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks that reports are well-formed. Stateless. */
final class ReportChecks {

  static final int MAX_ADDRESS_LENGTH = 262;
  static final int MAX_VERSION_LENGTH = 64;

  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_-]{1,64}");

  /** A cluster has at most this many groups in its life. */
  private static final int MAX_REMOVED_GROUPS = 256;

  private ReportChecks() {}

  /** What is wrong with the report: expected and found. Empty if it is well-formed. */
  static Optional<String> fault(ReplicaReport report) {
    if (!isName(report.getBrokerGroup())) {
      return Optional.of(badName("broker_group", report.getBrokerGroup()));
    }
    if (!isName(report.getNode())) {
      return Optional.of(badName("node", report.getNode()));
    }
    if (!report.getLeaderNode().isEmpty() && !isName(report.getLeaderNode())) {
      return Optional.of(badName("leader_node", report.getLeaderNode()));
    }
    if (report.getRole() == ReplicaRole.REPLICA_ROLE_UNSPECIFIED
        || report.getRole() == ReplicaRole.UNRECOGNIZED) {
      return Optional.of("role " + report.getRoleValue() + ": expected a known role");
    }
    if (report.getRole() != ReplicaRole.UNINITIALIZED && !isName(report.getClusterId())) {
      return Optional.of(badName("cluster_id of a replica with a role", report.getClusterId()));
    }
    if (report.getTerm() < 0 || report.getAppliedIndex() < 0 || report.getTopicsVersion() < 0) {
      return Optional.of(
          "term %d, applied_index %d, topics_version %d: expected no negative values"
              .formatted(report.getTerm(), report.getAppliedIndex(), report.getTopicsVersion()));
    }
    if (report.getSoftwareVersion().length() > MAX_VERSION_LENGTH) {
      return Optional.of(
          "software_version: expected at most " + MAX_VERSION_LENGTH + " characters");
    }
    if (report.getRemovedGroupsCount() > MAX_REMOVED_GROUPS
        || report.getRemovedGroupsList().contains(report.getBrokerGroup())
        || !report.getRemovedGroupsList().stream().allMatch(ReportChecks::isName)) {
      return Optional.of(
          "removed_groups: expected at most " + MAX_REMOVED_GROUPS + " names of other groups");
    }
    return addressFault("client_address", report.getClientAddress())
        .or(() -> addressFault("raft_address", report.getRaftAddress()))
        .or(() -> addressFault("ops_address", report.getOpsAddress()))
        .or(() -> optionalAddressFault("stable_address", report.getStableAddress()))
        .or(() -> optionalAddressFault("outer_address", report.getOuterAddress()))
        .or(() -> votersFault(report))
        .or(() -> report.hasRemoting() ? offerFault(report.getRemoting()) : Optional.empty())
        .or(() -> topicsFault(report));
  }

  private static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  private static String badName(String field, String found) {
    return "%s \"%s\": expected %s".formatted(field, shortened(found), NAME);
  }

  private static Optional<String> addressFault(String field, String address) {
    String fault =
        field + " \"" + shortened(address) + "\": expected host:port with a port above 0";
    try {
      return address.length() <= MAX_ADDRESS_LENGTH && HostPort.parse(address).port() > 0
          ? Optional.empty()
          : Optional.of(fault);
    } catch (IllegalArgumentException e) {
      return Optional.of(fault);
    }
  }

  private static Optional<String> votersFault(ReplicaReport report) {
    if (report.getVotersCount() > RegisteredBrokerGroup.MAX_REPLICAS) {
      return Optional.of(
          "%d voters: expected at most %d"
              .formatted(report.getVotersCount(), RegisteredBrokerGroup.MAX_REPLICAS));
    }
    var seen = new HashSet<String>();
    for (Voter voter : report.getVotersList()) {
      if (!isName(voter.getNode()) || !seen.add(voter.getNode())) {
        return Optional.of(badName("voter, each once,", voter.getNode()));
      }
      Optional<String> fault = addressFault("client_address of a voter", voter.getClientAddress());
      if (fault.isPresent()) {
        return fault;
      }
    }
    return Optional.empty();
  }

  private static Optional<String> offerFault(RemotingOffer offer) {
    if (!ResourceNames.isTopic(offer.getCluster())) {
      return Optional.of(
          "remoting.cluster \"%s\": expected %s"
              .formatted(shortened(offer.getCluster()), ResourceNames.TOPIC_RULE));
    }
    if (offer.getBrokerGroups() < 0 || offer.getBrokerGroups() > TopicLayout.MAX_QUEUES) {
      return Optional.of(
          "remoting.broker_groups %d: expected 0 to %d"
              .formatted(offer.getBrokerGroups(), TopicLayout.MAX_QUEUES));
    }
    if (offer.getPort() < 0 || offer.getPort() > 65_535) {
      return Optional.of("remoting.port %d: expected 0 to 65535".formatted(offer.getPort()));
    }
    return optionalAddressFault("remoting.stable_address", offer.getStableAddress());
  }

  private static Optional<String> optionalAddressFault(String field, String address) {
    return address.isEmpty() ? Optional.empty() : addressFault(field, address);
  }

  private static Optional<String> topicsFault(ReplicaReport report) {
    if (!report.getHasTopics() && report.getTopicsCount() > 0) {
      return Optional.of("topics without has_topics: expected both or neither");
    }
    if (report.hasTopicChanges()
        && (report.getHasTopics() || report.getChangesAfterVersion() < 0)) {
      return Optional.of(
          "topic_changes: expected no has_topics, and a changes_after_version of 0 or more");
    }
    TopicChanges changes = report.getTopicChanges();
    var seen = new HashSet<>(changes.getDeletedList());
    var groups = new HashSet<String>();
    for (TopicRoute topic :
        report.getHasTopics() ? report.getTopicsList() : changes.getChangedList()) {
      if (!ResourceNames.isTopic(topic.getTopic()) || !seen.add(topic.getTopic())) {
        return Optional.of(
            "topic \"%s\": expected no duplicates, and names of %s"
                .formatted(shortened(topic.getTopic()), ResourceNames.TOPIC_RULE));
      }
      if (topic.getQueues() < 1 || topic.getQueues() > TopicLayout.MAX_QUEUES) {
        return Optional.of(
            "topic %s has %d queues: expected 1 to %d"
                .formatted(topic.getTopic(), topic.getQueues(), TopicLayout.MAX_QUEUES));
      }
      Optional<String> fault =
          topic.hasSpread()
              ? spreadFault(topic.getSpread(), topic.getQueues(), groups)
              : Optional.empty();
      if (fault.isPresent()) {
        return Optional.of("topic " + topic.getTopic() + ": spread." + fault.get());
      }
    }
    return Optional.empty();
  }

  /**
   * @param checked valid names of groups: thousands of topics have the same ones
   */
  private static Optional<String> spreadFault(Spread spread, int queues, Set<String> checked) {
    if (spread.getVersion() < 0) {
      return Optional.of("version %d: expected 0 or more".formatted(spread.getVersion()));
    }
    if (spread.getGroupsCount() > BrokerGroupRegistry.MAX_GROUPS) {
      return Optional.of(
          "groups: expected at most %d, found %d"
              .formatted(BrokerGroupRegistry.MAX_GROUPS, spread.getGroupsCount()));
    }
    var own = new HashSet<String>();
    for (String group : spread.getGroupsList()) {
      if (!own.add(group) || !(checked.contains(group) || isName(group))) {
        return Optional.of(badName("groups: name, each once,", group));
      }
    }
    checked.addAll(own);
    if (spread.getHomesCount() != queues) {
      return Optional.of(
          "homes: expected one for each of the %d queues, found %d"
              .formatted(queues, spread.getHomesCount()));
    }
    if (spread.getHeadsCount() > queues) {
      return Optional.of(
          "heads: expected at most one for each of the %d queues, found %d"
              .formatted(queues, spread.getHeadsCount()));
    }
    return positionFault("homes", spread.getHomesList(), spread.getGroupsCount())
        .or(() -> positionFault("heads", spread.getHeadsList(), queues));
  }

  private static Optional<String> positionFault(String field, List<Integer> positions, int size) {
    for (int position : positions) {
      if (position < -1 || position >= size) {
        return Optional.of("%s: expected -1 to %d, found %d".formatted(field, size - 1, position));
      }
    }
    return Optional.empty();
  }

  /** Keeps text from a peer short and on one line in our log and errors. */
  private static String shortened(String text) {
    String head = text.length() > 80 ? text.substring(0, 80) + "..." : text;
    return head.replaceAll("\\p{Cntrl}", "?");
  }
}
