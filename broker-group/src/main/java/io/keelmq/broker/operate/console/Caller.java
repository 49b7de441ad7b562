package io.keelmq.broker.operate.console;

import io.keelmq.access.Need;
import io.keelmq.broker.state.model.Names;
import io.keelmq.edge.guard.Account;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The user of a request. Immutable.
 *
 * @param account empty in a cluster without users
 */
record Caller(Optional<Account> account, InetAddress address) {
  /** Empty in a cluster without users. */
  String name() {
    return account.map(Account::name).orElse("");
  }

  boolean isSuper() {
    return account.map(Account::isSuper).orElse(true);
  }

  boolean may(Need need) {
    return account.map(its -> its.may(need, address)).orElse(true);
  }

  /** The menu, and the buttons whose topic or group is chosen later. Each call is checked again. */
  Map<String, Boolean> rightsInCluster() {
    return Map.of(
        "seesCluster", may(Need.cluster(Action.GET)),
        "isSuper", isSuper(),
        "mayTransfer", may(Need.cluster(Action.UPDATE)),
        "mayCreateTopic", mayOnSome(Need.TOPIC, Action.CREATE),
        "mayCreateGroup", mayOnSome(Need.GROUP, Action.CREATE),
        "mayDefine",
            Stream.of(Action.CREATE, Action.UPDATE)
                .anyMatch(action -> mayOnSome(Need.TOPIC, action) || mayOnSome(Need.GROUP, action)),
        "maySend", mayOnSome(Need.TOPIC, Action.PUB));
  }

  /** The buttons that a topic's pages show. */
  Map<String, Boolean> rightsOnTopic(String topic) {
    return Map.of(
        "browse", may(Need.search(topic)),
        "seePending", may(Need.pending(topic)),
        "send", may(Need.topic(topic, Action.PUB)),
        "update", may(Need.topic(topic, Action.UPDATE)),
        "delete", may(Need.topic(topic, Action.DELETE)));
  }

  /** The same for a consumer group, with those of its topics in which the user may reset it. */
  Map<String, Object> rightsOnGroup(String group, List<String> topics) {
    return Map.of(
        "seeDeadLetters", may(Need.topic(Names.DEAD_LETTERS + group)),
        "resetTopics", topics.stream().filter(topic -> mayReset(group, topic)).toList(),
        "update", may(Need.group(group, Action.UPDATE)),
        "delete", may(Need.group(group, Action.DELETE)));
  }

  private boolean mayReset(String group, String topic) {
    return Need.move(group, topic).stream().allMatch(this::may);
  }

  private boolean mayOnSome(String kind, Action action) {
    return isSuper() || account.orElseThrow().rights().allowOnSome(kind, action, address);
  }
}
