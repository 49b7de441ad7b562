package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus.NameServerState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Routes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Checks that name servers answer and agree. Stateless. */
final class NameServerExamination {

  private NameServerExamination() {}

  static List<Finding> of(Observation observation) {
    var findings = new ArrayList<Finding>();
    var reporting = new ArrayList<NameServerState>();
    for (NameServerState server : observation.status().nameServers()) {
      if (!server.reachable()) {
        findings.add(
            Finding.warning(
                Kind.NAME_SERVER_SILENT,
                server.address(),
                "does not answer: " + server.problem(),
                "if it runs, check the network to it; otherwise start this name server, or remove it from the endpoints of brokers and clients"));
      } else if (server.warmingUp()) {
        findings.add(
            Finding.note(
                Kind.NAME_SERVER_WARMING_UP,
                server.address(),
                "has just started and does not know all replicas yet",
                "nothing; if this persists, check its log and the name.servers setting of the brokers"));
      } else if (isCutOff(server, observation)) {
        findings.add(
            Finding.warning(
                Kind.NAME_SERVER_CUT_OFF,
                server.address(),
                "answers, but no broker reports to this name server, although brokers run",
                "check name.servers of the brokers, and the network and the firewalls between them and this name server"));
      } else if (server.routes().isPresent()) {
        reporting.add(server);
      }
    }
    if (observation.status().groups().isEmpty()) {
      findings.add(
          Finding.warning(
              Kind.NO_GROUP,
              "cluster",
              "no broker has reported to these name servers",
              "start the brokers with name.servers="
                  + addresses(observation)
                  + "; if they run, check the network between them and the name servers"));
    }
    Set<String> groups = new LinkedHashSet<>();
    reporting.forEach(server -> groups(server).forEach(g -> groups.add(g.getBrokerGroup())));
    groups.forEach(group -> compare(group, reporting, findings));
    return findings;
  }

  private static boolean isCutOff(NameServerState server, Observation observation) {
    return server.routes().isPresent()
        && groups(server).stream()
            .allMatch(group -> group.getReplicasCount() + group.getLearnersCount() == 0)
        && observation.replicas().stream().anyMatch(ReplicaState::reachable);
  }

  private static void compare(
      String group, List<NameServerState> reporting, List<Finding> findings) {
    Map<String, BrokerGroupRoute> reported = new TreeMap<>();
    for (NameServerState server : reporting) {
      reported.put(
          server.address(),
          groups(server).stream()
              .filter(route -> route.getBrokerGroup().equals(group))
              .findFirst()
              .orElse(BrokerGroupRoute.getDefaultInstance()));
    }
    String connect =
        "check that every replica reaches every name server: name.servers and the network between them";
    differ(reported, BrokerGroupRoute::getClusterId, "assign it to different clusters")
        .map(found ->
            Finding.critical(
                Kind.CLUSTERS_DIFFER,
                group,
                found,
                "configure brokers and clients with the name servers of one cluster only"))
        .ifPresent(findings::add);
    differ(
            reported,
            route -> route.getLeaderNode() + " in term " + route.getTerm(),
            "report different leaders")
        .map(found -> Finding.warning(Kind.LEADERS_DIFFER, group, found, connect))
        .ifPresent(findings::add);
    differ(reported, NameServerExamination::nodes, "report different replicas")
        .map(found -> Finding.warning(Kind.REPLICAS_DIFFER, group, found, connect))
        .ifPresent(findings::add);
    differ(reported, NameServerExamination::topics, "report different topics")
        .map(found ->
            Finding.warning(
                Kind.TOPICS_DIFFER,
                group,
                found,
                "restart the name server with the older topics; it stores nothing and gets them from the brokers"))
        .ifPresent(findings::add);
  }

  private static Optional<String> differ(
      Map<String, BrokerGroupRoute> reported, Function<BrokerGroupRoute, String> what, String how) {
    if (reported.values().stream().map(what).distinct().count() <= 1) {
      return Optional.empty();
    }
    return Optional.of(
        reported.entrySet().stream()
            .map(each -> each.getKey() + " reports " + named(what.apply(each.getValue())))
            .collect(Collectors.joining(", ", "name servers " + how + ": ", "")));
  }

  private static String named(String word) {
    return word.isBlank() ? "nothing" : word.startsWith(" in term") ? "no leader" + word : word;
  }

  private static String nodes(BrokerGroupRoute route) {
    return route.getReplicasList().stream()
        .map(ReplicaRoute::getNode)
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private static String topics(BrokerGroupRoute route) {
    return route.getTopicsCount() + " topics of version " + route.getTopicsVersion();
  }

  private static List<BrokerGroupRoute> groups(NameServerState server) {
    return server.routes().map(Routes::getGroupsList).orElse(List.of());
  }

  private static String addresses(Observation observation) {
    return observation.status().nameServers().stream()
        .map(NameServerState::address)
        .collect(Collectors.joining(","));
  }
}
