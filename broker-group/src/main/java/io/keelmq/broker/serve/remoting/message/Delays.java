package io.keelmq.broker.serve.remoting.message;

import io.keelmq.common.Durations;
import io.keelmq.common.TimerProperties;
import io.keelmq.remoting.DelayLevels;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** The delay levels and timers of Remoting messages. Stateless. */
public final class Delays {

  private Delays() {}

  /**
   * When a message is to be delivered; 0 for at once. A level counts before the timers.
   *
   * @param maxDelay of the timers
   * @throws RemotingException if a property is not a number, or the delay is too long
   */
  public static long dueMillis(
      SentMessage message, long nowMillis, DelayLevels levels, Duration maxDelay) {
    long level = message.number(MessageProperties.DELAY_LEVEL).orElse(0);
    if (level > 0) {
      return nowMillis + levels.millisOf(level);
    }
    long delayMillis = timerMillis(message, nowMillis);
    check(delayMillis, maxDelay);
    return delayMillis > 0 ? nowMillis + delayMillis : 0;
  }

  /**
   * @throws RemotingException if the delay of a half message is not a number, or too long
   */
  public static void checkAfterCommit(SentMessage half, Duration maxDelay) {
    check(half.number(TimerProperties.DELAY).orElse(0), maxDelay);
  }

  private static void check(long delayMillis, Duration maxDelay) {
    if (delayMillis > maxDelay.toMillis()) {
      throw new RemotingException(
          ResponseCode.ILLEGAL_MESSAGE,
          "delivery in %s: at most %s, unless the brokers' setting delay.max is raised"
              .formatted(
                  Durations.beyond(Duration.ofMillis(delayMillis), maxDelay),
                  Durations.exact(maxDelay)));
    }
  }

  private static long timerMillis(SentMessage message, long nowMillis) {

    OptionalLong seconds = message.number(MessageProperties.DELAY_SECONDS);
    if (seconds.isPresent()) {
      return TimeUnit.SECONDS.toMillis(seconds.getAsLong());
    }
    return message
        .number(MessageProperties.DELAY_MILLIS)
        .orElseGet(
            () -> Math.max(0, message.number(MessageProperties.DELIVER_AT).orElse(0)) - nowMillis);
  }
}
