package io.keelmq.client.definitions;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.client.Admin;
import io.keelmq.client.json.JsonLine;
import io.keelmq.common.Json;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.ChangeAccessRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The users' rules of a file.
 *
 * @param newUsers the users that the file defines
 */
record Rules(Admin admin, AccessList access, Set<String> newUsers) implements Kind<Rules.Rule> {
  record Rule(String user, AccessRule rule) {}

  @Override
  public String word() {
    return "rule";
  }

  @Override
  public List<Rule> present() {
    return access.getUsersList().stream()
        .flatMap(user -> user.getRulesList().stream().map(rule -> new Rule(user.getName(), rule)))
        .toList();
  }

  @Override
  public String name(Rule rule) {
    return rule.rule().getResource() + " of " + rule.user();
  }

  @Override
  public Json naming(Rule rule) {
    return new Json().put(word(), rule.rule().getResource()).put("user", rule.user());
  }

  @Override
  public Rule blank(JsonLine line) {
    String resource = Rights.resource(line.text(word()).orElseThrow());
    return new Rule(Users.nameIn(line), AccessRule.newBuilder().setResource(resource).build());
  }

  @Override
  public Rule with(Rule base, JsonLine line) {
    AccessRule.Builder rule = base.rule().toBuilder();
    line.values("actions", Need::action)
        .ifPresent(actions -> rule.clearActions().addAllActions(actions));
    line.texts("from").ifPresent(sources -> rule.clearSourceIps().addAllSourceIps(sources));
    line.choice("decision", "allow", "deny")
        .ifPresent(decision -> rule.setDeny(decision.equals("deny")));
    return new Rule(base.user(), Rights.checked(rule.build()));
  }

  @Override
  public Map<String, Object> settings(Rule rule) {
    var fields = new LinkedHashMap<String, Object>();
    fields.put("actions", rule.rule().getActionsList().stream().map(Need::text).toList());
    fields.put("from", List.copyOf(rule.rule().getSourceIpsList()));
    fields.put("decision", rule.rule().getDeny() ? "deny" : "allow");
    return fields;
  }

  @Override
  public Optional<String> conflict(Optional<Rule> now, Rule wanted) {
    boolean known =
        newUsers.contains(wanted.user())
            || access.getUsersList().stream()
                .anyMatch(user -> !user.getFromFile() && user.getName().equals(wanted.user()));
    return known
        ? Optional.empty()
        : Optional.of("the catalogue has no such user: add a line for it");
  }

  @Override
  public void store(Optional<Rule> now, Rule wanted) {
    admin.changeAccess(
        ChangeAccessRequest.newBuilder()
            .setPutRules(
                ChangeAccessRequest.Rules.newBuilder()
                    .setUser(wanted.user())
                    .addRules(wanted.rule())));
  }
}
