package io.keelmq.client.migrate.plan;

import io.keelmq.access.Need;
import io.keelmq.common.ResourceNames;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Translates {@code plain_acl.yml}. There the entry for a topic or group replaces the account's
 * default as a whole, while KeelMQ falls back to the default for each action that a rule lacks.
 *
 * @param topics those that exist
 */
record PlainAcl(Set<String> topics, Draft draft) {
  /**
   * @throws IllegalArgumentException if the content has another shape
   */
  List<Account> accounts(Map<?, ?> file) {
    List<?> trusted = list(file, "globalWhiteRemoteAddresses");
    if (!trusted.isEmpty()) {
      draft.report(Difference.ADDRESS_LIST, "globalWhiteRemoteAddresses", trusted.toString());
    }
    var accounts = new ArrayList<Account>();
    for (Object entry : list(file, "accounts")) {
      if (!(entry instanceof Map<?, ?> account) || text(account, "accessKey").isEmpty()) {
        throw new IllegalArgumentException("expected an accessKey in each account");
      }
      accounts.add(account(account));
    }
    return accounts;
  }

  private Account account(Map<?, ?> account) {
    String name = text(account, "accessKey");
    String secret = text(account, "secretKey");
    if (!text(account, "whiteRemoteAddress").isBlank()) {
      draft.report(Difference.ADDRESS_LIST, "user " + name, text(account, "whiteRemoteAddress"));
    }
    boolean admin = Boolean.parseBoolean(text(account, "admin"));
    // RocketMQ exempts an administrator from its checks only if it has no entries.
    if (admin && list(account, "groupPerms").isEmpty() && list(account, "topicPerms").isEmpty()) {
      return new Account(name, secret, true, false, List.of());
    }
    var entries = new TreeMap<String, String>();
    readEntries(account, "groupPerms", ResourceNames.RETRIES, entries);
    readEntries(account, "topicPerms", "", entries);
    var rules = new TreeMap<String, AccessRule>();
    translate(name, Need.GROUP, text(account, "defaultGroupPerm"), entries, rules);
    translate(name, Need.TOPIC, text(account, "defaultTopicPerm"), entries, rules);
    if (admin) {
      put(rules, "*", EnumSet.of(Action.CREATE, Action.UPDATE, Action.DELETE), false);
      draft.report(
          Difference.FEWER_RIGHTS,
          "user " + name,
          "its entries limit this administrator, so it is not a super user");
    }
    return new Account(name, secret, false, false, List.copyOf(rules.values()));
  }

  /** RocketMQ keeps the entry of a group under the name of its retry topic. */
  private static void readEntries(
      Map<?, ?> account, String field, String prefix, Map<String, String> byResource) {
    for (Object entry : list(account, field)) {
      String[] parts = String.valueOf(entry).split("=", -1);
      if (parts.length != 2) {
        throw new IllegalArgumentException(
            "%s of %s: expected NAME=PERMISSION".formatted(field, text(account, "accessKey")));
      }
      // A name with * matches nothing there, and must not become a prefix here.
      if (ResourceNames.isConsumerGroup(parts[0].strip())
          || ResourceNames.isTopic(parts[0].strip())) {
        byResource.put(Need.topic(prefix + parts[0].strip()).resource(), parts[1]);
      }
    }
  }

  private void translate(
      String user,
      String kind,
      String defaultWord,
      Map<String, String> entries,
      Map<String, AccessRule> rules) {
    Set<Action> defaults = actions(kind, defaultWord);
    put(rules, kind + "*", defaults, false);
    for (String resource :
        entries.keySet().stream().filter(each -> each.startsWith(kind)).toList()) {
      Set<Action> own = actions(kind, entries.get(resource));
      Set<Action> withheld = new TreeSet<>(defaults);
      withheld.removeAll(own);
      if (withheld.isEmpty()) {
        put(rules, resource, own, false);
      } else if (defaults.containsAll(own)) {
        put(rules, resource, withheld, true);
      } else {
        // One rule cannot both allow and deny. So the denial takes the name as a prefix, and the
        // other topics with that prefix get their default back.
        put(rules, resource, own, false);
        put(rules, resource + "*", withheld, true);
        topics.stream()
            .map(topic -> kind + topic)
            .filter(other -> other.startsWith(resource) && !entries.containsKey(other))
            .forEach(other -> put(rules, other, defaults, false));
        draft.report(
            Difference.FEWER_RIGHTS,
            "user " + user,
            "its default does not cover new topics that match " + resource + "*");
      }
    }
  }

  /** RocketMQ takes any other word for DENY, and asks only for SUB on a group. */
  private static Set<Action> actions(String kind, String word) {
    Set<Action> actions =
        switch (word.strip()) {
          case "PUB" -> EnumSet.of(Action.PUB);
          case "SUB" -> EnumSet.of(Action.SUB);
          case "PUB|SUB", "SUB|PUB" -> EnumSet.of(Action.PUB, Action.SUB);
          default -> EnumSet.noneOf(Action.class);
        };
    if (kind.equals(Need.GROUP)) {
      actions.remove(Action.PUB);
    }
    return actions;
  }

  private static void put(
      Map<String, AccessRule> rules, String resource, Set<Action> actions, boolean deny) {
    if (!actions.isEmpty()) {
      rules.put(
          resource,
          AccessRule.newBuilder()
              .setResource(resource)
              .addAllActions(actions)
              .setDeny(deny)
              .build());
    }
  }

  private static String text(Map<?, ?> map, String field) {
    return Objects.toString(map.get(field), "");
  }

  private static List<?> list(Map<?, ?> map, String field) {
    if (Objects.requireNonNullElse(map.get(field), List.of()) instanceof List<?> list) {
      return list;
    }
    throw new IllegalArgumentException(field + ": expected a list");
  }
}
