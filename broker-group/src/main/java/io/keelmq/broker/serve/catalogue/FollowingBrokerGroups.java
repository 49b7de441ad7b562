package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.v1.CatalogueGrpc;
import io.keelmq.v1.FollowRequest;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/**
 * Asks other broker groups to follow the catalogue now, so that a change is effective everywhere
 * when its caller gets the answer. Thread-safe.
 *
 * @param first the context of the group with the catalogue
 */
record FollowingBrokerGroups(ServerContext first) {

  private static final long PATIENCE_MILLIS = 3_000;

  /** The groups that stay in the cluster. Without a list of them there is only the first one. */
  static List<String> all(ServerContext first) {
    List<String> names = first.replica().state().brokerGroups().staying();
    return names.isEmpty() ? List.of(first.group()) : names;
  }

  /**
   * @param pending called once, on any thread, with the groups that did not confirm the version in
   *     time; they follow when they can
   */
  void follow(long version, Collection<String> groups, Consumer<List<String>> pending) {
    follow(version, groups, PATIENCE_MILLIS, pending);
  }

  void follow(
      long version,
      Collection<String> groups,
      long patienceMillis,
      Consumer<List<String>> pending) {
    List<String> others =
        groups.stream().distinct().filter(group -> !group.equals(first.group())).toList();
    ask(FollowRequest.newBuilder().setVersion(version).build(), others, patienceMillis, pending);
  }

  /**
   * The same for a topic that got more queues. Its groups, the first one too, answer when they have
   * tried to inherit its subscriptions, so that the lag includes the new queues.
   */
  void followGrowth(String topic, Spread spread, Consumer<List<String>> pending) {
    ask(
        FollowRequest.newBuilder().setVersion(spread.version()).setGrownTopic(topic).build(),
        spread.groups(),
        PATIENCE_MILLIS,
        // The first group has decided the change, whether it answers or not.
        silent ->
            pending.accept(silent.stream().filter(group -> !group.equals(first.group())).toList()));
  }

  private void ask(
      FollowRequest request,
      List<String> others,
      long patienceMillis,
      Consumer<List<String>> pending) {
    first
        .groups()
        .peers()
        .callAll(others, CatalogueGrpc.getFollowMethod(), request, patienceMillis)
        .thenAccept(confirmed ->
            pending.accept(
                others.stream().filter(group -> !confirmed.containsKey(group)).sorted().toList()));
  }
}
