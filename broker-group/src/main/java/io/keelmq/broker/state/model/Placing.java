package io.keelmq.broker.state.model;

import io.keelmq.v1.log.RunHeader;

/** When a run gets its offsets. {@link RunHeader} describes the values. */
public record Placing(
    long deliverAtMillis,
    boolean half,
    long firstCheckMillis,
    CheckSchedule schedule,
    boolean anyTopicType,
    TimerOptions timer) {

  public static final Placing AT_ONCE = new Placing(0, false, 0);

  /** One that every feature level has. */
  public Placing(long deliverAtMillis, boolean half, long firstCheckMillis) {
    this(deliverAtMillis, half, firstCheckMillis, CheckSchedule.DEFAULT, false, TimerOptions.NONE);
  }

  public static Placing at(long deliverAtMillis) {
    return new Placing(deliverAtMillis, false, 0);
  }

  public static Placing onCommit(long firstCheckMillis) {
    return new Placing(0, true, firstCheckMillis);
  }

  /** Allocates nothing for a run that gets its offsets when it is stored. */
  public static Placing of(RunHeader run) {
    TimerOptions timer = TimerOptions.of(run);
    if (run.getDeliverAtMillis() == 0
        && timer.isNone()
        && !run.getHalf()
        && run.getFirstCheckMillis() == 0
        && !run.hasMaxChecks()
        && !run.getAnyTopicType()) {
      return AT_ONCE;
    }
    return new Placing(
        run.getDeliverAtMillis(),
        run.getHalf(),
        run.getFirstCheckMillis(),
        run.hasMaxChecks()
            ? new CheckSchedule(run.getCheckIntervalMillis(), run.getMaxChecks())
            : CheckSchedule.DEFAULT,
        run.getAnyTopicType(),
        timer);
  }

  public Placing with(TimerOptions other) {
    return new Placing(deliverAtMillis, half, firstCheckMillis, schedule, anyTopicType, other);
  }

  /** Begins the header of a run with this placing. */
  public RunHeader.Builder newRun() {
    var run =
        RunHeader.newBuilder()
            .setDeliverAtMillis(deliverAtMillis)
            .setHalf(half)
            .setFirstCheckMillis(firstCheckMillis)
            .setAnyTopicType(anyTopicType)
            .setTimerKey(timer.key())
            .setCancelsTimer(timer.cancels())
            .setDelayMillis(timer.delayMillis());
    return schedule.isDefault()
        ? run
        : run.setCheckIntervalMillis(schedule.intervalMillis()).setMaxChecks(schedule.maxChecks());
  }
}
