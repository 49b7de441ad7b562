package io.keelmq.client.doctor;

import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.common.RouteLimits;
import io.keelmq.v1.LimitUse;
import io.keelmq.v1.TopicRoute;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Finds the limits that are reached, or nearly so. Stateless. */
final class LimitExamination {

  private static final int WARN_PERCENT = 80;

  private LimitExamination() {}

  static List<Finding> of(Observation observation) {
    return Stream.concat(
            ReportedLimit.of(observation.status()).stream()
                .flatMap(limit -> check(limit, action(limit.use()))),
            check(
                routes(observation),
                "delete topics that are not needed: beyond this limit, new ones get no route"))
        .toList();
  }

  private static String action(LimitUse use) {
    return use.getOfBroker()
        ? "raise the broker's `memory`, or add brokers"
        : "use less, or raise it with `keelmq limit set " + use.getName() + " N`";
  }

  private static ReportedLimit routes(Observation observation) {
    long bytes =
        observation.status().groups().stream()
            .flatMap(group -> group.route().getTopicsList().stream())
            .mapToLong(TopicRoute::getSerializedSize)
            .sum();
    return new ReportedLimit(
        "cluster",
        LimitUse.newBuilder()
            .setName("route-bytes")
            .setLimit(RouteLimits.MAX_TOPIC_BYTES)
            .setUsed(bytes)
            .build());
  }

  private static Stream<Finding> check(ReportedLimit limit, String action) {
    if (limit.percent() < WARN_PERCENT) {
      return Stream.empty();
    }
    LimitUse use = limit.use();
    String found =
        String.format(
            Locale.ROOT,
            "uses %d %% of the limit %s%s: %,d of %,d",
            limit.percent(),
            use.getName(),
            use.getTopic().isEmpty() ? "" : " in topic " + use.getTopic(),
            use.getUsed(),
            use.getLimit());
    return Stream.of(
        use.getUsed() < use.getLimit()
            ? Finding.warning(Kind.LIMIT_NEAR, limit.scope(), found, action)
            : Finding.critical(Kind.LIMIT_REACHED, limit.scope(), found, action));
  }
}
