package io.keelmq.broker.state.model;

import io.keelmq.v1.log.RunHeader;

/**
 * What a run does to the timer of a key, and its delay after a commit. {@link RunHeader} describes
 * the values.
 */
public record TimerOptions(String key, boolean cancels, long delayMillis) {
  public static final TimerOptions NONE = new TimerOptions("", false, 0);

  /** Allocates nothing for a run without them. */
  public static TimerOptions of(RunHeader run) {
    return run.getTimerKey().isEmpty() && !run.getCancelsTimer() && run.getDelayMillis() == 0
        ? NONE
        : new TimerOptions(run.getTimerKey(), run.getCancelsTimer(), run.getDelayMillis());
  }

  public boolean hasKey() {
    return !key.isEmpty();
  }

  public boolean isNone() {
    return !hasKey() && !cancels && delayMillis == 0;
  }
}
