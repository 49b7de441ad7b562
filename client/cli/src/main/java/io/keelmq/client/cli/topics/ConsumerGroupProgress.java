package io.keelmq.client.cli.topics;

import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.doctor.EarlierQueueWaits;
import io.keelmq.common.Json;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.QueueProgress;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The progress of a consumer group in its queues, as text and as JSON. */
final class ConsumerGroupProgress {

  private ConsumerGroupProgress() {}

  /** The queues that the group consumes, and then those with imported offsets. */
  static List<QueueProgress> all(ConsumerGroupDescription group) {
    return Stream.concat(group.getQueuesList().stream(), group.getImportedList().stream()).toList();
  }

  /**
   * Prints what the table does not show: missed messages, imported offsets, and queues that wait
   * for others.
   */
  static void printNotes(Output out, ConsumerGroupDescription group, Predicate<String> topics) {
    all(group).stream()
        .filter(queue -> topics.test(queue.getTopic()) && queue.getExpired() > 0)
        // The count by cause follows within seconds, and says more.
        .filter(queue -> !group.containsMissed(queue.getTopic()))
        .collect(
            Collectors.groupingBy(
                QueueProgress::getTopic,
                TreeMap::new,
                Collectors.summingLong(QueueProgress::getExpired)))
        .forEach((topic, expired) ->
            out.line(
                "expired %,d: they were deleted from %s before the group consumed them"
                    .formatted(expired, topic)));
    group.getImportedList().stream()
        .map(QueueProgress::getTopic)
        .distinct()
        .filter(topics)
        .forEach(topic ->
            out.line("imported: the offsets in " + topic + " wait for the first consumer"));
    EarlierQueueWaits.of(group, topics).forEach(out::line);
    ConsumerGroupMisses.print(out, group, topics);
  }

  static Table table(ConsumerGroupDescription group, List<QueueProgress> queues) {
    if (!isLease(group)) {
      var table = new Table("TOPIC", "QUEUE", "COMMITTED", "END", "LAG", "EPOCH");
      for (QueueProgress queue : queues) {
        table.row(
            queue.getTopic(),
            queue.getQueue(),
            queue.getCommittedOffset(),
            queue.getEndOffset(),
            queue.getLag(),
            queue.getEpoch());
      }
      return table;
    }
    var table =
        new Table(
            "TOPIC",
            "QUEUE",
            "COMMITTED",
            "CURSOR",
            "END",
            "LAG",
            "LEASED",
            "READY",
            "BLOCKED",
            "WAITING",
            "UNCLAIMED",
            "SKIPPED");
    for (QueueProgress queue : queues) {
      table.row(
          queue.getTopic(),
          queue.getQueue(),
          queue.getCommittedOffset(),
          queue.getCursorOffset(),
          queue.getEndOffset(),
          queue.getLag(),
          queue.getLeased(),
          queue.getReady(),
          queue.getBlocked(),
          queue.getWaiting(),
          queue.getUnclaimed(),
          queue.getSkipped());
    }
    return table;
  }

  /** Adds the queues to an object. */
  static Json queues(Json to, ConsumerGroupDescription group, List<QueueProgress> queues) {
    return to.putObjects("queues", queues, queue -> toJson(group, queue))
        .putTexts("unreachable_groups", group.getUnreachableGroupsList());
  }

  private static Json toJson(ConsumerGroupDescription group, QueueProgress queue) {
    var json =
        new Json()
            .put("topic", queue.getTopic())
            .put("queue", queue.getQueue())
            .put("committed_offset", queue.getCommittedOffset())
            .put("end_offset", queue.getEndOffset())
            .put("lag", queue.getLag())
            .put("epoch", queue.getEpoch())
            .put("expired", queue.getExpired())
            .putNumbers(
                "earlier_queues",
                queue.getEarlierQueuesList().stream().map(Integer::longValue).toList());
    return isLease(group)
        ? json.put("cursor_offset", queue.getCursorOffset())
            .put("leased", queue.getLeased())
            .put("ready", queue.getReady())
            .put("blocked", queue.getBlocked())
            .put("waiting", queue.getWaiting())
            .put("unclaimed", queue.getUnclaimed())
            .put("skipped", queue.getSkipped())
        : json.putNull(
            "cursor_offset", "leased", "ready", "blocked", "waiting", "unclaimed", "skipped");
  }

  private static boolean isLease(ConsumerGroupDescription group) {
    return group.getConsumerGroup().getKind() == ConsumerGroupKind.LEASE;
  }
}
