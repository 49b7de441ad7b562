package io.keelmq.client.migrate.plan;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Translates the policies of one user of RocketMQ 5. Its custom entries all come before its default
 * entries, and it can name a cluster. KeelMQ has one list with one rule for each resource. Where
 * that cannot say the same, the user gets less.
 *
 * @param clusters the names of RocketMQ's clusters
 */
record Policies(String user, Set<String> clusters, Draft draft) {
  List<AccessRule> rules(List<RemotingJson> policies) {
    List<AccessRule> custom = entries(policies, "Custom");
    List<AccessRule> defaults = entries(policies, "Default");
    var rules = new TreeMap<String, AccessRule>();
    Stream.concat(custom.stream(), defaults.stream().filter(rule -> fits(rule, custom, defaults)))
        .forEach(rule -> rules.merge(rule.getResource(), rule, this::merge));
    return List.copyOf(rules.values());
  }

  private List<AccessRule> entries(List<RemotingJson> policies, String type) {
    return policies.stream()
        .filter(policy -> policy.findText("policyType").orElse("Custom").equalsIgnoreCase(type))
        .flatMap(policy -> policy.objects("entries").stream())
        .sorted(Comparator.comparing(entry -> entry.text("resource")))
        .flatMap(entry -> rule(entry).stream())
        .toList();
  }

  private Optional<AccessRule> rule(RemotingJson entry) {
    String resource = entry.text("resource");
    boolean deny = !entry.text("decision").equalsIgnoreCase("Allow");
    if (resource.startsWith(Need.CLUSTER)) {
      long matched =
          clusters.stream().filter(name -> covers(resource, Need.CLUSTER + name)).count();
      if (deny ? matched == 0 : matched < clusters.size()) {
        return deny ? Optional.empty() : leftOut(resource, "it is not for the whole source");
      }
    }
    var rule = AccessRule.newBuilder().setResource(resource).setDeny(deny);
    for (Action action : Action.values()) {
      if (entry.texts("actions").stream().anyMatch(action.name()::equalsIgnoreCase)) {
        rule.addActions(action);
      }
    }
    AccessRule everywhere;
    try {
      everywhere = Rights.checked(rule.build());
    } catch (IllegalArgumentException e) {
      return leftOut(resource, "no request here has its resource or its actions");
    }
    try {
      return Optional.of(Rights.checked(rule.addAllSourceIps(entry.texts("sourceIps")).build()));
    } catch (IllegalArgumentException e) {
      if (!deny) {
        return leftOut(resource, e.getMessage());
      }
      fewer(resource, "it denies at all addresses: " + e.getMessage());
      return Optional.of(everywhere);
    }
  }

  /** Whether a default entry is needed, and can stand in one list with the custom ones. */
  private boolean fits(AccessRule rule, List<AccessRule> custom, List<AccessRule> defaults) {
    if (rule.getDeny() && defaults.stream().noneMatch(other -> overrules(rule, other))) {
      // Without a rule, the answer is no anyway.
      return false;
    }
    if (custom.stream().noneMatch(other -> overrules(rule, other))) {
      return true;
    }
    fewer(rule.getResource(), "its default entry contradicts a custom one, and the denial counts");
    return rule.getDeny();
  }

  /** Whether the rule is at least as specific as the other, and decides a request otherwise. */
  private static boolean overrules(AccessRule rule, AccessRule other) {
    return rule.getDeny() != other.getDeny()
        && covers(other.getResource(), rule.getResource())
        && (rule.getActionsList().contains(Action.ALL)
            || other.getActionsList().contains(Action.ALL)
            || !Collections.disjoint(rule.getActionsList(), other.getActionsList()));
  }

  private static boolean covers(String pattern, String resource) {
    return pattern.endsWith("*")
        ? resource.startsWith(pattern.substring(0, pattern.length() - 1))
        : resource.equals(pattern);
  }

  private AccessRule merge(AccessRule first, AccessRule second) {
    AccessRule.Builder both = first.toBuilder().addAllActions(second.getActionsList());
    if (first.getDeny() == second.getDeny()
        && first.getSourceIpsList().equals(second.getSourceIpsList())) {
      return Rights.checked(both.build());
    }
    fewer(first.getResource(), "its two entries become one rule");
    if (first.getDeny() && second.getDeny()) {
      return Rights.checked(both.clearSourceIps().build());
    }
    return second.getDeny() ? second : first;
  }

  private Optional<AccessRule> leftOut(String resource, String reason) {
    fewer(resource, "it is left out: " + reason);
    return Optional.empty();
  }

  private void fewer(String resource, String what) {
    draft.report(Difference.FEWER_RIGHTS, "user " + user, resource + ": " + what);
  }
}
