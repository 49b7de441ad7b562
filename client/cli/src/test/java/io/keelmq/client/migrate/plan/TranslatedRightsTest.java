package io.keelmq.client.migrate.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the translated rules with the way in which RocketMQ decides. */
class TranslatedRightsTest {
  private static final long SEED = Seeds.one(45);
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final List<String> WORDS = List.of("PUB", "SUB", "PUB|SUB", "DENY");
  private static final List<Action> ACTIONS = List.of(Action.PUB, Action.SUB);

  /** The most specific first. */
  private static final List<String> PATTERNS =
      List.of(
          "Topic:ab",
          "Topic:a",
          "Cluster:main",
          "Cluster:other",
          "Topic:ab*",
          "Topic:a*",
          "Topic:*",
          "Cluster:*",
          "*");

  private final Draft draft = new Draft();

  @Test
  void aPlainAccountKeepsItsRightsOnExistingTopicsAndGainsNoneOnNewOnes() {
    for (String usual : WORDS) {
      for (String ofA : WORDS) {
        for (String ofAb : WORDS) {
          var account =
              Map.of(
                  "accessKey",
                  "shop",
                  "defaultTopicPerm",
                  usual,
                  "topicPerms",
                  List.of("a=" + ofA, "ab = " + ofAb, "z*=PUB|SUB"));
          var rights = new Rights(plain(account).rules());

          for (Action action : ACTIONS) {
            Map.of("a", ofA, "ab", ofAb, "abc", usual, "z", usual)
                .forEach((topic, word) ->
                    assertEquals(
                        word.contains(action.name()),
                        rights.allow(Need.topic(topic, action), HERE),
                        topic + account));
            assertTrue(
                usual.contains(action.name()) || !rights.allow(Need.topic("anew", action), HERE),
                account::toString);
          }
        }
      }
    }
  }

  @Test
  void anAdministratorWithEntriesIsBoundByThem() {
    Account bound =
        plain(
            Map.of(
                "accessKey",
                "ops",
                "admin",
                true,
                "defaultGroupPerm",
                "SUB",
                "groupPerms",
                List.of("bank=PUB"),
                "topicPerms",
                List.of("%RETRY%tax=DENY")));
    var rights = new Rights(bound.rules());

    assertTrue(plain(Map.of("accessKey", "root", "admin", true)).superUser());
    assertFalse(bound.superUser());
    assertTrue(rights.allow(Need.topic("a", Action.CREATE), HERE));
    assertFalse(rights.allow(Need.search("a"), HERE));
    assertEquals(
        List.of("shop"),
        Stream.of("bank", "shop", "tax")
            .filter(group -> rights.allow(Need.group(group, Action.SUB), HERE))
            .toList());
  }

  @Test
  void policiesNeverGetWiderAndGetNarrowerOnlyWithAFinding() {
    var random = new Random(SEED);
    for (int round = 0; round < 3_000; round++) {
      List<RemotingJson> policies = List.of(policy("Custom", random), policy("Default", random));
      var findings = new Draft();
      var rights = new Rights(new Policies("shop", Set.of("main"), findings).rules(policies));

      for (String resource :
          List.of("Topic:a", "Topic:ab", "Topic:abc", "Topic:z", "Cluster:main")) {
        for (Action action : ACTIONS) {
          boolean there = allows(policies, resource, action);
          boolean here = rights.allow(new Need(Rights.resource(resource), List.of(action)), HERE);
          assertTrue(
              here == there || (there && !findings.findings().isEmpty()),
              () -> "seed %d: %s on %s with %s".formatted(SEED, action, resource, policies));
        }
      }
    }
  }

  @Test
  void impliedRightsAddOnlyRepliesAndTheCreationOfTopicsToWhichAUserMaySend() {
    var random = new Random(SEED);
    Need reply = Need.topic("a_REPLY_TOPIC", Action.PUB);
    for (int round = 0; round < 3_000; round++) {
      List<AccessRule> rules =
          new Policies("shop", Set.of("main"), draft).rules(List.of(policy("Custom", random)));
      var findings = new Draft();
      var before = new Rights(rules);
      var after =
          new Rights(
              new ImpliedRights(Set.of("a_REPLY_TOPIC"), true, Set.of(), findings)
                  .addTo(new Account("shop", "", false, false, rules))
                  .rules());
      boolean reported =
          findings.findings().stream().anyMatch(one -> one.difference() == Difference.FEWER_RIGHTS);
      String context = "seed %d: %s".formatted(SEED, rules);

      assertTrue(after.allow(reply, HERE), context);
      for (String topic : List.of("a", "ab", "abc", "z")) {
        for (Action action : ACTIONS) {
          Need need = Need.topic(topic, action);
          assertEquals(before.allow(need, HERE), after.allow(need, HERE), context);
        }
        boolean there = before.allow(Need.topic(topic, Action.PUB, Action.CREATE), HERE);
        boolean here = after.allow(Need.topic(topic, Action.CREATE), HERE);
        assertTrue(here == there || (there && reported), topic + ", " + context);
      }
    }
  }

  private Account plain(Map<String, ?> account) {
    return new PlainAcl(Set.of("a", "ab", "abc", "z"), draft)
        .accounts(Map.of("accounts", List.of(account)))
        .get(0);
  }

  private static RemotingJson policy(String type, Random random) {
    List<List<String>> addresses =
        List.of(
            List.of(),
            List.of(),
            List.of("10.0.0.0/8"),
            List.of(HERE.getHostAddress(), "not an address"));
    var entries = new ArrayList<RemotingJson>();
    for (String pattern : PATTERNS) {
      if (random.nextInt(4) == 0) {
        entries.add(
            new RemotingJson()
                .put("resource", pattern)
                .put("actions", List.of(List.of("Pub", "Sub", "All").get(random.nextInt(3))))
                .put("sourceIps", addresses.get(random.nextInt(addresses.size())))
                .put("decision", random.nextBoolean() ? "Allow" : "Deny"));
      }
    }
    return new RemotingJson().put("policyType", type).put("entries", entries);
  }

  /** The entries are in RocketMQ's order of precedence, so the first match decides. */
  private static boolean allows(List<RemotingJson> policies, String resource, Action action) {
    return policies.stream()
        .flatMap(policy -> policy.objects("entries").stream())
        .filter(entry -> resource.matches(entry.text("resource").replace("*", ".*")))
        .filter(entry -> entry.texts("actions").get(0).matches("All|" + Need.text(action)))
        .filter(entry -> !entry.texts("sourceIps").contains("10.0.0.0/8"))
        .findFirst()
        .filter(entry -> entry.text("decision").equals("Allow"))
        .isPresent();
  }
}
