package io.keelmq.local.demo;

import com.google.errorprone.annotations.FormatMethod;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The demo's results, after its senders, its reader and its consumers have ended.
 *
 * @param retriedBatches batches that were sent again because of the kill
 */
record DemoReport(
    DemoText text,
    DemoAcks acks,
    DemoAssembly read,
    long retriedBatches,
    double seconds,
    String killedNode,
    double restartSeconds,
    double startSeconds,
    Group group) {

  /**
   * The results of the consumer group, one consumer of which was killed and replaced.
   *
   * @param consumed whether the brokers report that all messages are settled
   */
  record Group(DemoTally tally, long lines, boolean consumed) {

    /** Messages that no consumer acknowledged, as far as is known. */
    long lost() {
      return lines - tally.acked() - tally.ackedUntold();
    }

    List<String> problems() {
      var problems = new ArrayList<String>();
      if (lost() != 0 || !consumed) {
        problems.add(
            "the group acknowledged %d and perhaps %d of %d messages and the brokers %s"
                .formatted(
                    tally.acked(),
                    tally.ackedUntold(),
                    lines,
                    consumed ? "report that all are settled" : "still have unsettled ones"));
      }
      if (tally.againAfterAck() > 0) {
        problems.add(
            tally.againAfterAck() + " messages were redelivered after their acknowledgement");
      }
      if (!tally.hasKilled()) {
        problems.add("no consumer was killed: the group received too few messages in time");
      }
      return problems;
    }
  }

  /**
   * Why the demo failed; empty if a reader received every line once and in order, and the group
   * acknowledged them all.
   */
  List<String> problems() {
    var problems = new ArrayList<String>();
    long sent = text.lines();
    if (acks.failed() > 0) {
      problems.add(acks.failed() + " sends failed, the first with: " + acks.firstFailure());
    }
    if (acks.acked() != sent) {
      problems.add("sent " + sent + ", acknowledged " + acks.acked());
    }
    if (read.received() != sent || read.lost() > 0 || read.duplicated() > 0) {
      problems.add(
          "sent "
              + sent
              + ", read "
              + read.received()
              + ": "
              + read.lost()
              + " lost, "
              + read.duplicated()
              + " duplicated");
    }
    if (read.foreign() > 0) {
      problems.add(read.foreign() + " messages are not lines of the text");
    }
    if (read.outOfOrder() > 0) {
      problems.add(read.outOfOrder() + " lines were read out of order");
    }
    if (!text.sha256().equals(read.sha256())) {
      problems.add(
          "the SHA-256 of the text is " + text.sha256() + ", that read is " + read.sha256());
    }
    problems.addAll(group.problems());
    return problems;
  }

  String table() {
    var table = new Table("DEMO", "");
    table.row("text", text.source());
    table.row("lines", number(text.lines()));
    table.row("bytes", number(text.bytes()));
    table.row("acked", number(acks.acked()));
    table.row("retried", number(retriedBatches) + " batches");
    table.row("lost", number(read.lost()));
    table.row("duplicated", number(read.duplicated()));
    table.row("out of order", number(read.outOfOrder()));
    table.row(
        "messages per second", number(Math.round(text.lines() / seconds)) + ", the kill included");
    table.row(
        "ack p50 / p99",
        format("%.1f ms / %.1f ms", acks.millisAtPercentile(50), acks.millisAtPercentile(99)));
    table.row("longest pause around kill -9", format("%.0f ms", acks.longestPauseMillis()));
    table.row("restart of " + killedNode + " to ready", format("%.1f s", restartSeconds));
    table.row("start of the cluster to ready", format("%.1f s", startSeconds));
    table.row("group: acked", groupAcked());
    table.row(
        group.consumed() ? "group: lost" : "group: not consumed in time", number(group.lost()));
    table.row(
        "group: delivered again",
        number(group.tally().againAfterKill())
            + " of the killed consumer, "
            + number(group.tally().againOtherwise())
            + " otherwise, "
            + number(group.tally().againAfterAck())
            + " after their ack");
    table.row("SHA-256 sent", text.sha256());
    table.row("SHA-256 read", read.sha256());
    return table.toString();
  }

  Json json() {
    return new Json()
        .put("ok", problems().isEmpty())
        .put("text", text.source())
        .put("lines", text.lines())
        .put("bytes", text.bytes())
        .put("sent", text.lines())
        .put("acked", acks.acked())
        .put("failed", acks.failed())
        .put("retried_batches", retriedBatches)
        .put("read", read.received())
        .put("lost", read.lost())
        .put("duplicated", read.duplicated())
        .put("out_of_order", read.outOfOrder())
        .put("messages_per_second", text.lines() / seconds)
        .put("ack_p50_ms", acks.millisAtPercentile(50))
        .put("ack_p99_ms", acks.millisAtPercentile(99))
        .put("killed_node", killedNode)
        .put("longest_pause_ms", acks.longestPauseMillis())
        .put("restart_s", restartSeconds)
        .put("start_s", startSeconds)
        .put("group_acked", group.tally().acked())
        .put("group_acked_untold", group.tally().ackedUntold())
        .put("group_lost", group.lost())
        .put("group_again_after_kill", group.tally().againAfterKill())
        .put("group_again_otherwise", group.tally().againOtherwise())
        .put("group_again_after_ack", group.tally().againAfterAck())
        .put("sha256_sent", text.sha256())
        .put("sha256_read", read.sha256())
        .putTexts("problems", problems());
  }

  private String groupAcked() {
    return number(group.tally().acked())
        + (group.tally().ackedUntold() == 0
            ? ""
            : ", and " + number(group.tally().ackedUntold()) + " whose answer was missed");
  }

  private static String number(long value) {
    return format("%,d", value);
  }

  @FormatMethod
  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }
}
