package io.keelmq.chaos.workload;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Reader;
import io.keelmq.client.Verdict;
import io.keelmq.common.Json;
import io.keelmq.local.Distribution;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import io.keelmq.v1.Spread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Lets an upgraded cluster grow. A topic and its FIFO consumer group are created at the old
 * release, and are in use from then on. After the upgrade, broker groups are added and the topic is
 * spread over them. Each message must be stored once and consumed in order, and the old command
 * line must still work with a topic that was not spread.
 *
 * <p>Owned by the thread that drives the run.
 */
public final class Growth {

  private static final String SPREAD = "growing";
  private static final String WHOLE = "staying";
  private static final List<String> GROUPS = List.of("g0", "g1", "g2", "g3");
  private static final int MESSAGE_GROUPS = 20;
  private static final int SENDS_AFTER_SPREAD = 200;
  private static final Duration SEND_EVERY = Duration.ofMillis(20);
  private static final Duration WITHIN = Duration.ofMinutes(2);

  private final Distribution old;
  private final AtomicInteger acknowledged = new AtomicInteger();

  /** In the order of their first delivery. */
  private final Set<Integer> consumed = Collections.synchronizedSet(new LinkedHashSet<>());

  private final Json json = new Json();
  private volatile boolean stopped;

  public Growth(Distribution old) {
    this.old = old;
  }

  /**
   * Starts the load, runs the upgrade, lets the cluster grow, and reports problems to {@code
   * faults}.
   */
  public void run(Faults faults, Runnable upgrade) {
    runOld(faults, "topic create " + WHOLE + " --queues 1", WHOLE);
    runOld(faults, "send --topic " + WHOLE + " before", WHOLE);
    runOld(faults, "topic create " + SPREAD + " --queues " + GROUPS.size(), SPREAD);
    runOld(faults, "group create " + SPREAD + " --kind lease --fifo", SPREAD);
    try (var client = KeelClient.connect(faults.cluster().endpoints());
        Producer producer = client.producer().deliveryTimeout(WITHIN).open();
        Consumer consumer = listen(client)) {
      var sending = CompletableFuture.runAsync(() -> send(producer));
      try {
        upgrade.run();
        grow(faults, client);
      } finally {
        stopped = true;
        await(faults, sending);
      }
      Waiting.until(
          WITHIN, () -> consumed.size() >= acknowledged.get() || consumer.ended().isDone());
      judge(faults, client);
    }
    useOldCommandLine(faults);
  }

  public Json json() {
    return json;
  }

  private Consumer listen(KeelClient client) {
    return client
        .consumer()
        .group(SPREAD)
        .topic(SPREAD)
        .listener(message -> {
          consumed.add(Integer.valueOf(message.bodyText()));
          return Verdict.ACK;
        })
        .open();
  }

  private void send(Producer producer) {
    for (int number = 0; !stopped; number = acknowledged.incrementAndGet()) {
      producer.sendSync(
          OutgoingMessage.builder(SPREAD)
              .messageGroup("k" + number % MESSAGE_GROUPS)
              .body(Integer.toString(number))
              .build());
      Waiting.pause(SEND_EVERY);
    }
  }

  private static void await(Faults faults, CompletableFuture<Void> sending) {
    try {
      sending.join();
    } catch (CompletionException e) {
      faults.problem("a send to " + SPREAD + " failed: " + e.getCause());
    }
  }

  private void grow(Faults faults, KeelClient client) {
    json.put("acked_before_growth", acknowledged.get());
    faults.note("add broker groups");
    faults.cluster().addGroups(GROUPS.size(), WITHIN);
    faults.note("spread " + SPREAD + " over " + GROUPS);
    if (!spread(client, SPREAD, GROUPS, WITHIN)) {
      faults.problem(SPREAD + " was not spread within " + WITHIN);
    }
    int enough = acknowledged.get() + SENDS_AFTER_SPREAD;
    faults.await("sends to the spread topic", WITHIN, () -> acknowledged.get() >= enough);
  }

  /** Moves a topic. Returns whether exactly these groups take its new messages in time. */
  public static boolean spread(
      KeelClient client, String topic, List<String> groups, Duration within) {
    client
        .admin()
        .alterTopic(topic, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), groups);
    return Waiting.until(
        within,
        () -> {
          Spread spread = client.admin().describeTopic(topic).getTopic().getSpread();
          return !spread.getHeadsList().contains(-1)
              && spread.getHeadsList().stream()
                  .map(queue -> spread.getGroups(spread.getHomes(queue)))
                  .collect(Collectors.toSet())
                  .equals(Set.copyOf(groups));
        });
  }

  private void judge(Faults faults, KeelClient client) {
    List<Integer> sent = IntStream.range(0, acknowledged.get()).boxed().toList();
    var stored = new ArrayList<Integer>();
    try (Reader reader = client.reader(SPREAD).follow(false).open()) {
      reader.forEach(message -> stored.add(Integer.valueOf(message.bodyText())));
      json.putNumbers("messages_by_queue", List.copyOf(reader.nextOffsets().values()));
    }
    // A reader has no order between a queue and the one that replaced it.
    Collections.sort(stored);
    differences(sent, stored, MESSAGE_GROUPS)
        .forEach(text -> faults.problem("stored in " + SPREAD + ": " + text));
    differences(sent, List.copyOf(consumed), MESSAGE_GROUPS)
        .forEach(text -> faults.problem("consumed of " + SPREAD + ": " + text));
    json.put("groups", GROUPS.size())
        .put("acked", sent.size())
        .put("stored", stored.size())
        .put("consumed", consumed.size());
  }

  /**
   * The first difference in each message group.
   *
   * @param groups the message group of a message is its number modulo this
   */
  public static List<String> differences(List<Integer> sent, List<Integer> found, int groups) {
    var differences = new ArrayList<String>();
    for (int group = 0; group < groups; group++) {
      int[] expected = ofGroup(sent, group, groups);
      int[] actual = ofGroup(found, group, groups);
      int at = Arrays.mismatch(expected, actual);
      if (at >= 0) {
        differences.add("expected %s, found %s".formatted(text(expected, at), text(actual, at)));
      }
    }
    return differences;
  }

  private static int[] ofGroup(List<Integer> numbers, int group, int groups) {
    return numbers.stream()
        .mapToInt(Integer::intValue)
        .filter(number -> number % groups == group)
        .toArray();
  }

  private static String text(int[] numbers, int at) {
    return at < numbers.length ? "message " + numbers[at] : "nothing";
  }

  private void useOldCommandLine(Faults faults) {
    runOld(faults, "send --topic " + WHOLE + " after", WHOLE);
    runOld(faults, "read --topic " + WHOLE + " --from earliest --raw", "before\nafter");
    runOld(faults, "receive --topic " + WHOLE + " --group old --raw", "before");
    runOld(faults, "group lag old", WHOLE);
    runOld(faults, "topic describe " + WHOLE, WHOLE);
    runOld(faults, "topic list", WHOLE);
    runOld(faults, "cluster status", "g0");
  }

  /** Runs the command line of the old release, which must succeed and print the expected text. */
  private void runOld(Faults faults, String arguments, String expected) {
    var command = new ArrayList<>(List.of(old.home().resolve("bin/keelmq").toString()));
    command.addAll(List.of("--endpoints", faults.cluster().endpoints()));
    command.addAll(List.of(arguments.split(" ", -1)));
    String output = SystemCommand.output(command, WITHIN);
    if (!output.contains(expected)) {
      throw new IllegalStateException(
          "`keelmq %s` of the old release did not print \"%s\": %s"
              .formatted(arguments, expected, output));
    }
  }
}
