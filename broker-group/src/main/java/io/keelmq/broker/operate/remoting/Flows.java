package io.keelmq.broker.operate.remoting;

import io.keelmq.remoting.RemotingJson;
import io.keelmq.v1.TrafficCounts;
import io.keelmq.v1.TrafficFlow;
import io.keelmq.v1.TrafficPeriod;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Adds up the sends, or the deliveries, that several brokers have counted. Immutable. */
record Flows(List<TrafficFlow> parts) {

  static Flows stored(List<TrafficCounts> counts) {
    return new Flows(counts.stream().map(TrafficCounts::getStored).toList());
  }

  static Flows delivered(List<TrafficCounts> counts) {
    return new Flows(counts.stream().map(TrafficCounts::getDelivered).toList());
  }

  long sum(ToLongFunction<TrafficFlow> figure) {
    return parts.stream().mapToLong(figure).sum();
  }

  /** Messages per second, as a broker's status has them. */
  String threeRates() {
    return "%s %s %s"
        .formatted(
            rate(TrafficFlow::getTenSeconds, TrafficPeriod::getMessages),
            rate(TrafficFlow::getMinute, TrafficPeriod::getMessages),
            rate(TrafficFlow::getTenMinutes, TrafficPeriod::getMessages));
  }

  RemotingJson statistics(ToLongFunction<TrafficPeriod> counter) {
    return new RemotingJson()
        .put("statsMinute", statistic(TrafficFlow::getMinute, counter))
        .put("statsHour", statistic(TrafficFlow::getHour, counter))
        .put("statsDay", statistic(TrafficFlow::getDay, counter));
  }

  private RemotingJson statistic(
      Function<TrafficFlow, TrafficPeriod> period, ToLongFunction<TrafficPeriod> counter) {
    return new RemotingJson()
        .put("sum", parts.stream().map(period).mapToLong(counter).sum())
        .put("tps", rate(period, counter))
        .put("avgpt", 0);
  }

  private double rate(
      Function<TrafficFlow, TrafficPeriod> period, ToLongFunction<TrafficPeriod> counter) {
    return parts.stream()
        .map(period)
        .filter(part -> part.getSeconds() > 0)
        .mapToDouble(part -> (double) counter.applyAsLong(part) / (double) part.getSeconds())
        .sum();
  }
}
