package io.keelmq.broker.console;

import io.keelmq.access.QuotaSummary;
import io.keelmq.client.Inspector;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Durations;
import io.keelmq.common.Sizes;
import io.keelmq.common.Times;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.QuotaUse;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** The calls of the console that change nothing. Thread-safe; they block. */
record ConsoleQueries(Supplier<KeelClient> client, InstantSource wall) {

  Map<String, Function<Arguments, Object>> byName() {
    return Map.of(
        "activity",
        given -> inspector().activity(given.text("samples").equals("true")),
        "topic",
        given -> client.get().admin().describeTopic(given.text("topic")),
        "group",
        given -> client.get().admin().describeConsumerGroup(given.text("group")),
        "find",
        given -> inspector().find(given.read("search", FindMessagesRequest.newBuilder()).build()),
        "explain",
        given -> inspector().explain(given.read("found", FoundMessage.newBuilder()).build()),
        "parse",
        this::parse,
        "access",
        given -> client.get().admin().access(),
        "quotas",
        given -> quotas());
  }

  private List<QuotaUse> quotas() {
    var admin = client.get().admin();
    return QuotaSummary.of(admin.access().getQuotasList(), admin.quotaUse().values());
  }

  private Inspector inspector() {
    return client.get().inspector();
  }

  /** Forms take times and sizes as the command line does. Returns milliseconds or bytes. */
  private long parse(Arguments given) {
    String text = given.text("text");
    return switch (given.text("kind")) {
      case "size" ->
          Sizes.parse(text)
              .orElseThrow(() -> new HttpRefusal(400, text + ": expected a size such as 512MiB"));
      case "time" ->
          Times.parse(text, wall.instant(), ZoneId.of(given.text("zone"))).toEpochMilli();
      default ->
          Durations.parseOrSeconds(text)
              .orElseThrow(
                  () -> new HttpRefusal(400, text + ": expected a duration such as 30s or 3d"))
              .toMillis();
    };
  }
}
