package io.keelmq.access;

import io.keelmq.v1.AccessRule.Action;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A right that a request needs. Immutable.
 *
 * @param resource such as {@code Topic:orders}
 * @param anyOf one of them is enough
 */
public record Need(String resource, List<Action> anyOf) {

  public static final String TOPIC = "Topic:";
  public static final String GROUP = "Group:";
  public static final String CLUSTER = "Cluster:";

  private static final List<Action> ANY =
      List.of(
          Action.GET,
          Action.LIST,
          Action.PUB,
          Action.SUB,
          Action.CREATE,
          Action.UPDATE,
          Action.DELETE);

  /** Longer than any valid name. A longer one is truncated, and its service refuses it. */
  private static final int MAX_RESOURCE = 512;

  /** Without actions, any right on the resource is enough. */
  public Need {
    resource = resource.substring(0, Math.min(resource.length(), MAX_RESOURCE));
    anyOf = anyOf.isEmpty() ? ANY : anyOf;
  }

  public static Need topic(String name, Action... anyOf) {
    return new Need(TOPIC + name, List.of(anyOf));
  }

  public static Need group(String name, Action... anyOf) {
    return new Need(GROUP + name, List.of(anyOf));
  }

  public static Need cluster(Action action) {
    return new Need(CLUSTER + "*", List.of(action));
  }

  /** As RocketMQ writes it. */
  public static String text(Action action) {
    return action.name().charAt(0) + action.name().substring(1).toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return (anyOf.equals(ANY)
            ? "a right"
            : anyOf.stream().map(Need::text).collect(Collectors.joining(" or ")))
        + " on "
        + resource;
  }
}
