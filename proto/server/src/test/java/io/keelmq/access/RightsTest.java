package io.keelmq.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.net.InetAddresses;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import java.net.InetAddress;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RightsTest {

  private static final InetAddress OFFICE = InetAddresses.forString("10.1.2.3");
  private static final InetAddress OUTSIDE = InetAddresses.forString("10.2.0.1");

  @Test
  void allowsOnlyWhatARuleNames() {
    Rights rights = rights(rule("topic:orders", Action.PUB));

    assertTrue(rights.allow(Need.topic("orders", Action.PUB), OFFICE));
    assertFalse(rights.allow(Need.topic("orders", Action.SUB), OFFICE));
    assertFalse(rights.allow(Need.topic("orders-2", Action.PUB), OFFICE));
    assertFalse(rights.allow(Need.group("orders", Action.PUB), OFFICE));
    assertFalse(rights.allow(Need.cluster(Action.GET), OFFICE));
  }

  @Test
  void theMostSpecificRuleDecides() {
    Rights rights =
        rights(
            rule("*", Action.ALL),
            rule("Topic:shop-*", Action.PUB).setDeny(true),
            rule("Topic:shop-public*", Action.PUB),
            rule("Topic:shop-public", Action.PUB).setDeny(true));

    assertTrue(rights.allow(Need.topic("bank", Action.PUB), OFFICE));
    assertFalse(rights.allow(Need.topic("shop-orders", Action.PUB), OFFICE));
    assertTrue(rights.allow(Need.topic("shop-orders", Action.SUB), OFFICE));
    assertTrue(rights.allow(Need.topic("shop-public-news", Action.PUB), OFFICE));
    assertFalse(rights.allow(Need.topic("shop-public", Action.PUB), OFFICE));
  }

  @Test
  void aRuleAppliesOnlyToItsAddresses() {
    Rights rights =
        rights(rule("Topic:a", Action.PUB).addSourceIps("10.1.0.0/16").addSourceIps("fd00::/8"));
    Need need = Need.topic("a", Action.PUB);

    assertTrue(rights.allow(need, OFFICE));
    assertTrue(rights.allow(need, InetAddresses.forString("fd12::1")));
    assertFalse(rights.allow(need, OUTSIDE));
    assertFalse(rights.allow(need, InetAddresses.forString("fe80::1")));
    assertTrue(rights.allowSomewhere(need));
  }

  @Test
  void knowsWhetherAnActionIsAllowedOnSomeResource() {
    Rights rights =
        rights(
            rule("*", Action.CREATE),
            rule("Group:*", Action.CREATE).setDeny(true),
            rule("Topic:shop-*", Action.PUB).addSourceIps("10.1.0.0/16"),
            rule("Topic:shop-", Action.PUB).setDeny(true));

    assertTrue(rights.allowOnSome(Need.TOPIC, Action.CREATE, OFFICE));
    assertFalse(rights.allowOnSome(Need.GROUP, Action.CREATE, OFFICE));
    assertTrue(rights.allowOnSome(Need.TOPIC, Action.PUB, OFFICE));
    assertFalse(rights.allowOnSome(Need.TOPIC, Action.PUB, OUTSIDE));
    assertFalse(rights.allowOnSome(Need.GROUP, Action.PUB, OFFICE));
  }

  @Test
  void aDeniedTopicIsNotVisible() {
    Rights rights =
        rights(rule("Topic:*", Action.SUB), rule("Topic:salaries", Action.ALL).setDeny(true));

    assertTrue(rights.allow(Need.topic("orders"), OFFICE));
    assertFalse(rights.allow(Need.topic("salaries"), OFFICE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "orders", "Topic:", "Topic:a*b", "Topic:**", "Queue:a", "Topic:a b"})
  void refusesAnInvalidResource(String resource) {
    assertThrows(IllegalArgumentException.class, () -> rights(rule(resource, Action.PUB)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "localhost", "10.0.0.0/33", "10.0.0", "::1/129", "cafe"})
  void refusesAnInvalidAddress(String address) {
    assertThrows(
        IllegalArgumentException.class, () -> rights(rule("*", Action.PUB).addSourceIps(address)));
  }

  @Test
  void warnsOfAClusterName() {
    assertTrue(Rights.warning("cluster:staging").orElseThrow().contains("stored as Cluster:*"));
    assertTrue(Rights.warning("Cluster:stag*").isPresent());
    assertTrue(Rights.warning("Cluster:*").isEmpty());
    assertTrue(Rights.warning("Topic:staging").isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"READ", "", "unrecognized", "action_unspecified"})
  void theErrorForAnUnknownActionNamesTheKnownOnes(String name) {
    assertEquals(
        name + ": expected Pub, Sub, Create, Update, Delete, Get, List or All",
        assertThrows(IllegalArgumentException.class, () -> Need.action(name)).getMessage());
  }

  private static AccessRule.Builder rule(String resource, Action action) {
    return AccessRule.newBuilder().setResource(resource).addActions(action);
  }

  private static Rights rights(AccessRule.Builder... rules) {
    return new Rights(Stream.of(rules).map(rule -> Rights.checked(rule.build())).toList());
  }
}
