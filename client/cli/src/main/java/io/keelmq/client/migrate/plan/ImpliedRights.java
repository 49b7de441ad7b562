package io.keelmq.client.migrate.plan;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Adds rules for what RocketMQ allows a user without one.
 *
 * @param open the topics to which the user may send there, whatever its rules say
 * @param createsTopics whether a send creates its topic there, for which Pub is enough
 * @param existing the topics that need no creation
 */
record ImpliedRights(Set<String> open, boolean createsTopics, Set<String> existing, Draft draft) {

  Account addTo(Account account) {
    if (account.superUser()) {
      return account;
    }
    var rules = new TreeMap<String, AccessRule>();
    account.rules().forEach(rule -> rules.put(rule.getResource(), rule));
    if (createsTopics) {
      createWherePublishing(account, rules);
    }
    for (String topic : open) {
      allow(account, Need.topic(topic, Action.PUB), rules);
    }
    return account.withRules(List.copyOf(rules.values()));
  }

  /** The denials get Create too, so that it ends where Pub ends. */
  private void createWherePublishing(Account account, Map<String, AccessRule> rules) {
    var before = new Rights(account.rules());
    List<AccessRule> onSending =
        account.rules().stream()
            .filter(rule -> rule.getActionsList().contains(Action.PUB))
            .filter(rule -> !rule.getActionsList().contains(Action.CREATE))
            .filter(rule -> rule.getResource().startsWith(Need.TOPIC) || isForAll(rule))
            .filter(rule -> rule.getDeny() || !exists(rule.getResource()))
            .toList();
    if (onSending.stream().allMatch(AccessRule::getDeny)) {
      return;
    }
    for (AccessRule rule : onSending) {
      var create = new Need(rule.getResource(), List.of(Action.CREATE));
      // On "*", Create would cover groups too.
      if (!isForAll(rule)) {
        rules.put(rule.getResource(), with(rule, Action.CREATE));
        draft.report(Difference.IMPLIED_RIGHTS, "Create where a user has Pub", "");
      }
      if (rule.getDeny() ? before.allowSomewhere(create) : isForAll(rule)) {
        fewer(account, create);
      }
    }
  }

  private void allow(Account account, Need need, Map<String, AccessRule> rules) {
    List<AccessRule> all = List.copyOf(rules.values());
    if (new Rights(all).allowSomewhere(need)
        && all.stream().allMatch(rule -> rule.getSourceIpsCount() == 0)) {
      return;
    }
    AccessRule present =
        rules.getOrDefault(
            need.resource(), AccessRule.newBuilder().setResource(need.resource()).build());
    if (present.getDeny()) {
      fewer(account, need);
    } else {
      rules.put(need.resource(), with(present, Action.PUB));
      draft.report(Difference.IMPLIED_RIGHTS, need.toString(), "");
    }
  }

  private boolean exists(String resource) {
    return resource.startsWith(Need.TOPIC)
        && existing.contains(resource.substring(Need.TOPIC.length()));
  }

  private void fewer(Account account, Need need) {
    draft.report(Difference.FEWER_RIGHTS, account.toString(), "it may lack " + need);
  }

  private static boolean isForAll(AccessRule rule) {
    return rule.getResource().equals("*");
  }

  private static AccessRule with(AccessRule rule, Action action) {
    return Rights.checked(rule.toBuilder().addActions(action).build());
  }
}
