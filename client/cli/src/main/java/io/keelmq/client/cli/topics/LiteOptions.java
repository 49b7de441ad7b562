package io.keelmq.client.cli.topics;

import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.common.LiteWords;
import io.keelmq.v1.LiteBinding;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * The options that bind a consumer group to lite topics. A command includes them as a picocli
 * mixin.
 */
final class LiteOptions {
  @Option(
      names = "--lite-parent",
      paramLabel = "TOPIC",
      converter = Converters.TopicName.class,
      description = "bind the group to this topic of type lite; the group is FIFO")
  String parent;

  @Option(
      names = "--lite-mode",
      paramLabel = "MODE",
      description =
          "who gets a lite topic: shared (default): its subscribers; exclusive: the last one; wildcard: any member")
  LiteWords.Mode mode;

  @Option(
      names = "--lite-quota",
      paramLabel = "N",
      description = "lite topics that one member may subscribe to, 1 to 50000; default 2000")
  Integer quota;

  @Option(
      names = "--lite-rewind",
      paramLabel = "WHEN",
      description =
          "when a lite topic is consumed from its start again: never (default), takeover, unsubscribe or both")
  LiteWords.Rewind rewind;

  boolean isGiven() {
    return parent != null || mode != null || quota != null || rewind != null;
  }

  LiteBinding applyTo(LiteBinding present) {
    LiteBinding.Builder binding = present.toBuilder();
    Optional.ofNullable(parent).ifPresent(binding::setTopic);
    Optional.ofNullable(mode).ifPresent(given -> given.applyTo(binding));
    Optional.ofNullable(rewind).ifPresent(given -> given.applyTo(binding));
    if (quota != null) {
      Limits.check("--lite-quota", quota, 1, LiteWords.MAX_QUOTA);
      binding.setClientQuota(quota);
    }
    if (binding.getTopic().isEmpty()) {
      throw CliError.usage("--lite-mode, --lite-quota and --lite-rewind need --lite-parent");
    }
    return binding.build();
  }
}
