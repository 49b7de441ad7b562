package io.keelmq.chaos.workload;

import io.keelmq.client.KeelClient;
import io.keelmq.common.Daemons;
import io.keelmq.local.LocalProgram;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A process of lease consumers, one of each {@link ConsumerGroupPlan}, that a chaos run starts,
 * kills and replaces. It writes its own history. Commands on its standard input: {@code drain}
 * acknowledges everything from then on, {@code close} ends it gracefully. It also ends when its
 * input ends.
 */
@Command(name = "consumer-process", description = "Lease consumers of a chaos run.")
public final class ConsumerProcess implements Callable<Integer> {

  /** Printed when all consumers are open. */
  static final String OPEN = "open";

  private static final Duration OPEN_DEADLINE = Duration.ofSeconds(60);

  @Option(names = "--endpoints", required = true, description = "Name servers.")
  String endpoints;

  @Option(names = "--history", required = true, description = "File for the history.")
  Path historyFile;

  @Option(names = "--first-number", required = true, description = "Number of the first consumer.")
  int firstNumber;

  @Option(names = "--seed", required = true, description = "Seed of the consumers' random choices.")
  long seed;

  private final List<RecordedConsumer> members = new ArrayList<>();

  public static void main(String[] args) {
    LocalProgram.main(new ConsumerProcess(), args);
  }

  @Override
  public Integer call() throws IOException {
    ScheduledExecutorService later = Executors.newScheduledThreadPool(1);
    try (var history = History.createUnbuffered(historyFile, System::nanoTime);
        var client = KeelClient.connect(endpoints);
        var commands =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (ConsumerGroupPlan groupPlan : ConsumerGroupPlan.ALL) {
        int number = firstNumber + groupPlan.number();
        var random = new Seed(seed).random(number);
        members.add(new RecordedConsumer(number, groupPlan, client, history, random, later));
      }
      members.forEach(this::start);
      if (Waiting.until(OPEN_DEADLINE, () -> members.stream().allMatch(RecordedConsumer::isOpen))) {
        System.out.println(OPEN);
      }
      obey(commands);
    } finally {
      later.shutdownNow();
    }
    return 0;
  }

  private void start(RecordedConsumer member) {
    var thread = Daemons.thread(member::run, "crew-" + members.indexOf(member));
    thread.setUncaughtExceptionHandler(
        (who, failure) -> System.err.println(who.getName() + " ended with " + failure));
    thread.start();
  }

  private void obey(BufferedReader commands) throws IOException {
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      if (line.equals("drain")) {
        members.forEach(RecordedConsumer::drain);
      } else if (line.equals("close")) {
        members.forEach(RecordedConsumer::close);
        return;
      }
    }
  }
}
