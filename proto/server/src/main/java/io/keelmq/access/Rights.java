package io.keelmq.access;

import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The rules of one user, as in RocketMQ's ACL 2.0. Among the rules that match resource, action and
 * address, the most specific one decides: a whole name, then the longest prefix. Without such a
 * rule, the answer is no. Each action of a request is judged by itself, and {@link Need#notDenied}
 * says which denials outweigh the others. Immutable.
 */
public final class Rights {

  public static final int MAX_RULES = 256;
  private static final int MAX_SOURCES = 32;
  private static final Pattern RESOURCE =
      Pattern.compile("(?i)(topic|group|cluster):(\\*|[%|\\w-]{1,300}\\*?)");

  private enum Decision {
    ALLOW,
    DENY,
    NO_RULE
  }

  private record Rule(
      String name, boolean prefix, Set<Action> actions, List<AddressRange> sources, boolean deny) {

    static Rule of(AccessRule rule) {
      return new Rule(
          rule.getResource().replace("*", ""),
          rule.getResource().endsWith("*"),
          Set.copyOf(rule.getActionsList()),
          rule.getSourceIpsList().stream().map(AddressRange::parse).toList(),
          rule.getDeny());
    }

    boolean covers(String resource, Action action) {
      return (prefix ? resource.startsWith(name) : resource.equals(name)) && has(action);
    }

    boolean has(Action action) {
      return actions.contains(action) || actions.contains(Action.ALL);
    }

    boolean appliesAt(InetAddress from) {
      return sources.isEmpty() || sources.stream().anyMatch(range -> range.contains(from));
    }
  }

  /** The most specific first. */
  private final List<Rule> rules;

  /**
   * @param rules each from {@link #checked}, one for each resource
   */
  public Rights(List<AccessRule> rules) {
    this.rules =
        rules.stream()
            .map(Rule::of)
            .sorted(
                Comparator.comparing(Rule::prefix).thenComparingInt(rule -> -rule.name().length()))
            .toList();
  }

  /** The rule as it is stored. Throws IllegalArgumentException. */
  public static AccessRule checked(AccessRule rule) {
    List<Action> actions = rule.getActionsList().stream().distinct().sorted().toList();
    if (actions.isEmpty()
        || actions.contains(Action.ACTION_UNSPECIFIED)
        || actions.contains(Action.UNRECOGNIZED)) {
      throw new IllegalArgumentException(
          "actions: expected some of Pub, Sub, Create, Update, Delete, Get, List, All");
    }
    if (rule.getSourceIpsCount() > MAX_SOURCES) {
      throw new IllegalArgumentException("a rule has at most " + MAX_SOURCES + " source addresses");
    }
    rule.getSourceIpsList().forEach(AddressRange::parse);
    return AccessRule.newBuilder()
        .setResource(resource(rule.getResource()))
        .addAllActions(actions)
        .addAllSourceIps(rule.getSourceIpsList())
        .setDeny(rule.getDeny())
        .build();
  }

  /** The resource as it is stored. Throws IllegalArgumentException. */
  public static String resource(String text) {
    if (text.equals("*")) {
      return text;
    }
    Matcher parts = RESOURCE.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "resource \"%.64s\": expected Topic:NAME, Group:NAME, Cluster:* or *; a name may end with *"
              .formatted(text));
    }
    return switch (parts.group(1).toLowerCase(Locale.ROOT)) {
      case "topic" -> Need.TOPIC + parts.group(2);
      case "group" -> Need.GROUP + parts.group(2);
      default -> Need.CLUSTER + "*";
    };
  }

  /** Empty unless a rule for this resource covers more than the resource says. */
  public static Optional<String> warning(String text) {
    Matcher parts = RESOURCE.matcher(text);
    return parts.matches()
            && parts.group(1).equalsIgnoreCase("cluster")
            && !parts.group(2).equals("*")
        ? Optional.of(
            text + " is stored as Cluster:*, so it applies to this cluster, whatever its name")
        : Optional.empty();
  }

  public boolean allow(Need need, InetAddress from) {
    return allow(need, rule -> rule.appliesAt(from));
  }

  private boolean allow(Need need, Predicate<Rule> applies) {
    for (Action action : need.notDenied()) {
      if (decide(need.resource(), action, applies) == Decision.DENY) {
        return false;
      }
    }
    for (Action action : need.anyOf()) {
      if (decide(need.resource(), action, applies) == Decision.ALLOW) {
        return true;
      }
    }
    return false;
  }

  private Decision decide(String resource, Action action, Predicate<Rule> applies) {
    for (Rule rule : rules) {
      if (rule.covers(resource, action) && applies.test(rule)) {
        return rule.deny() ? Decision.DENY : Decision.ALLOW;
      }
    }
    return Decision.NO_RULE;
  }

  /**
   * Whether the action is allowed on at least one resource of a kind.
   *
   * @param kind {@link Need#TOPIC} or {@link Need#GROUP}
   */
  public boolean allowOnSome(String kind, Action action, InetAddress from) {
    // No rule has "*" in its name, so a prefix with it stands for the names without a closer rule.
    return rules.stream()
        .map(rule -> (rule.name().isEmpty() ? kind : rule.name()) + (rule.prefix() ? "*" : ""))
        .filter(resource -> resource.startsWith(kind))
        .anyMatch(resource -> allow(new Need(resource, List.of(action)), from));
  }

  /** Whether a rule denies Sub on any topic. */
  public boolean denySubOnSomeTopic(InetAddress from) {
    return rules.stream()
        .filter(rule -> rule.name().isEmpty() || rule.name().startsWith(Need.TOPIC))
        .anyMatch(rule -> rule.deny() && rule.has(Action.SUB) && rule.appliesAt(from));
  }

  /** Whether the user may have the right from some address. */
  public boolean allowSomewhere(Need need) {
    return allow(need, rule -> !rule.deny() || rule.sources().isEmpty());
  }
}
