package io.keelmq.broker.serve.api.testing;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.serve.rpc.ReplicaRoles;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.simulation.cluster.ScriptedGroup;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** The routes of scripted groups, as a name server would report them at every moment. */
final class FakeRoutes implements KnownRoutes {

  private record Placed(ScriptedGroup group, Map<Integer, String> addresses) {}

  private final Map<String, Placed> groups = new ConcurrentSkipListMap<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /**
   * @param addresses by node, of the replicas that the name server knows
   */
  void put(String name, ScriptedGroup group, Map<Integer, String> addresses) {
    if (groups.put(name, new Placed(group, Map.copyOf(addresses))) == null) {
      group.replica(0).onApplied(effects -> changed());
    }
    changed();
  }

  private void changed() {
    listeners.forEach(Runnable::run);
  }

  @Override
  public RouteTable table() {
    return RouteTable.EMPTY.with(
        groups.entrySet().stream().map(each -> route(each.getKey(), each.getValue())).toList());
  }

  private static BrokerGroupRoute route(String name, Placed placed) {
    var route =
        BrokerGroupRoute.newBuilder()
            .setClusterId("c")
            .setBrokerGroup(name)
            .setTopicsVersion(placed.group().state().topicsVersion());
    placed.group().state().topics().forEach(topic -> route.addTopics(ReplyMapper.route(topic)));
    placed
        .addresses()
        .forEach((node, address) -> {
          Leadership seen = placed.group().leadership(node);
          route
              .setTerm(seen.term())
              .setLeaderNode(seen.leaderNode().orElse(""))
              .addReplicas(
                  ReplicaRoute.newBuilder()
                      .setNode("n" + node)
                      .setRole(ReplicaRoles.of(seen.role()))
                      .setClientAddress(address)
                      .setReady(true));
        });
    return route.build();
  }

  @Override
  public boolean isComplete() {
    return true;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }
}
