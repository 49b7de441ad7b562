package io.keelmq.client.migrate.plan;

import io.keelmq.v1.AccessRule;
import java.util.List;

/**
 * A user of RocketMQ, with KeelMQ's rules that allow at most what it may do there.
 *
 * @param secret empty if it is unknown
 * @param rules one for each resource
 */
record Account(
    String name, String secret, boolean superUser, boolean disabled, List<AccessRule> rules) {
  Account withRules(List<AccessRule> others) {
    return new Account(name, secret, superUser, disabled, others);
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return "user " + name;
  }
}
