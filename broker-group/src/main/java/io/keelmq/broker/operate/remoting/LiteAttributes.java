package io.keelmq.broker.operate.remoting;

import io.keelmq.common.LiteWords;
import io.keelmq.common.Quantities;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.LiteBinding;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Translates the binding of a consumer group to lite topics from and to RocketMQ's attributes.
 * Stateless.
 */
final class LiteAttributes {
  private static final String TOPIC = "lite.bind.topic";
  private static final String MODEL = "lite.sub.model";
  private static final String QUOTA = "lite.sub.client.quota";
  private static final String WILDCARD = "lite.sub.wildcard";
  private static final String REWIND_ON_TAKEOVER = "lite.sub.reset.offset.exclusive";
  private static final String REWIND_ON_UNSUBSCRIBE = "lite.sub.reset.offset.unsubscribe";

  private LiteAttributes() {}

  /**
   * The binding after a tool's changes: {@code +name} sets an attribute, {@code -name} removes it,
   * and the others stay.
   *
   * @throws RemotingException for a binding that a group cannot have
   */
  static Optional<LiteBinding> changed(
      ConsumerGroup present, RemotingJson config, NameScope scope) {
    LiteBinding.Builder binding = present.getLite().toBuilder();
    RemotingJson changes =
        config.has("attributes") ? config.object("attributes") : new RemotingJson();
    for (String key : changes.names()) {
      Optional<String> value = key.startsWith("-") ? Optional.empty() : changes.findScalar(key);
      switch (key.replaceFirst("^[+-]", "")) {
        case TOPIC -> binding.setTopic(value.map(scope::topic).orElse(""));
        case MODEL -> binding.setExclusive(is(key, value, "Exclusive", "Shared"));
        case QUOTA -> binding.setClientQuota(value.map(LiteAttributes::quota).orElse(0));
        // RocketMQ does not read its value.
        case WILDCARD -> binding.setWildcard(value.isPresent());
        case REWIND_ON_TAKEOVER -> binding.setRewindOnTakeover(is(key, value, "true", "false"));
        case REWIND_ON_UNSUBSCRIBE ->
            binding.setRewindOnUnsubscribe(is(key, value, "true", "false"));
        default -> {
          // The others tune mechanisms that only RocketMQ has.
        }
      }
    }
    if (!binding.getTopic().isEmpty()) {
      return Optional.of(binding.build());
    }
    if (present.hasLite()) {
      throw ToolCluster.refusal(TOPIC + " cannot be removed: delete the group");
    }
    if (!binding.build().equals(LiteBinding.getDefaultInstance())) {
      throw ToolCluster.refusal("the attributes of lite topics need +" + TOPIC + "=TOPIC");
    }
    return Optional.empty();
  }

  static Map<String, String> of(LiteBinding binding, UnaryOperator<String> shownTopic) {
    var attributes = new TreeMap<String, String>();
    attributes.put(TOPIC, shownTopic.apply(binding.getTopic()));
    attributes.put(MODEL, binding.getExclusive() ? "Exclusive" : "Shared");
    attributes.put(QUOTA, Integer.toString(LiteWords.quota(binding)));
    attributes.put(REWIND_ON_TAKEOVER, Boolean.toString(binding.getRewindOnTakeover()));
    attributes.put(REWIND_ON_UNSUBSCRIBE, Boolean.toString(binding.getRewindOnUnsubscribe()));
    if (binding.getWildcard()) {
      attributes.put(WILDCARD, "true");
    }
    return attributes;
  }

  private static boolean is(String key, Optional<String> value, String yes, String no) {
    String word = value.orElse(no);
    if (!word.equalsIgnoreCase(yes) && !word.equalsIgnoreCase(no)) {
      throw ToolCluster.refusal("%s=%.64s: expected %s or %s".formatted(key, word, yes, no));
    }
    return word.equalsIgnoreCase(yes);
  }

  private static int quota(String text) {
    try {
      return LiteWords.parseQuota(text);
    } catch (Quantities.Refused e) {
      throw ToolCluster.refusal(QUOTA + " " + e.getMessage());
    }
  }
}
