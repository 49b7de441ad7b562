package io.keelmq.nameserver;

import io.keelmq.v1.Code;

/** The result of one replica report. */
sealed interface ReportOutcome {

  /**
   * @param changed whether the routes changed
   * @param wantTopics whether the replica must send its topics with the next report
   * @param topicsFit false if its topics exceed the limit; the older list stays
   * @param topicsVersion of the group's topics in the routes
   */
  record Accepted(boolean changed, boolean wantTopics, boolean topicsFit, long topicsVersion)
      implements ReportOutcome {}

  /**
   * The report is older than the known state and changed nothing.
   *
   * @param reason a label for the metric, e.g. older_boot
   */
  record Ignored(String reason, String message) implements ReportOutcome {}

  /**
   * The report is invalid or exceeds a limit. It changed nothing, and its stream ends.
   *
   * @param message what was expected, what was found and what to do
   */
  record Rejected(Code code, String message) implements ReportOutcome {}
}
