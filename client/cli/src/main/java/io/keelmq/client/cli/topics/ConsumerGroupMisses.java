package io.keelmq.client.cli.topics;

import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.common.Misses;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.MissedMessages;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The messages that a consumer group has missed, by topic and cause, as text and as JSON. */
final class ConsumerGroupMisses {

  private ConsumerGroupMisses() {}

  /** Prints nothing if the group has missed no message. */
  static void print(Output out, ConsumerGroupDescription group, Predicate<String> topics) {
    SortedMap<String, MissedMessages> byTopic = byTopic(group, topics);
    if (byTopic.isEmpty()) {
      return;
    }
    var heads = new ArrayList<>(List.of("TOPIC", "MISSED"));
    Misses.CAUSES.forEach(cause -> heads.add(cause.name().toUpperCase(Locale.ROOT)));
    heads.add("LAST_LOSS");
    var table = new Table(heads.toArray(String[]::new));
    byTopic.forEach((topic, missed) -> {
      var cells = new ArrayList<Object>(List.of(topic, Misses.total(missed)));
      Misses.CAUSES.forEach(cause -> cells.add(cause.of(missed)));
      cells.add(lastLoss(missed).orElse("-"));
      table.row(cells.toArray());
    });
    out.line("");
    table.print(out);
  }

  /** Adds the counts to an object. */
  static Json missed(Json to, ConsumerGroupDescription group, Predicate<String> topics) {
    var objects = new ArrayList<Json>();
    byTopic(group, topics).forEach((topic, missed) -> objects.add(toJson(topic, missed)));
    return to.putObjects("missed", objects);
  }

  private static Json toJson(String topic, MissedMessages missed) {
    var json = new Json().put("topic", topic);
    Misses.CAUSES.forEach(cause -> json.put(cause.name(), cause.of(missed)));
    return json.put("last_loss_time", lastLoss(missed));
  }

  private static SortedMap<String, MissedMessages> byTopic(
      ConsumerGroupDescription group, Predicate<String> topics) {
    var byTopic = new TreeMap<>(group.getMissedMap());
    byTopic.keySet().removeIf(topics.negate());
    return byTopic;
  }

  private static Optional<String> lastLoss(MissedMessages missed) {
    return missed.getLastLossMillis() == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(missed.getLastLossMillis()).toString());
  }
}
