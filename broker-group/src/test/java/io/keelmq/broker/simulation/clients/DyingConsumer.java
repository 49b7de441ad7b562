package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.broker.simulation.oracle.TrueDeadLetters;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A consumer that fetches far ahead of its listener. A message or a test can kill its process,
 * which is then started again.
 */
public final class DyingConsumer {
  private static final Duration RESTART = Duration.ofSeconds(3);

  public enum Protocol {
    STREAM,
    PUSH,
    POP
  }

  /**
   * @param work the listener's time for a message that begins now
   * @param invisible for POP
   * @param joining gets the client id of each process, before it fetches
   */
  public record Application(
      Protocol protocol,
      int threads,
      Supplier<Duration> work,
      Duration invisible,
      Consumer<String> joining) {}

  private final World world;
  private final Cluster cluster;
  private final Model model;
  private final Subscription group;
  private final Application application;
  private final TrueDeadLetters check;
  private final int number;
  private int lives;
  private Life life;

  public DyingConsumer(
      World world,
      Cluster cluster,
      Model model,
      Subscription group,
      Application application,
      TrueDeadLetters check,
      int number) {
    this.world = world;
    this.cluster = cluster;
    this.model = model;
    this.group = group;
    this.application = application;
    this.check = check;
    this.number = number;
  }

  public void start() {
    life = new Life(new Host(world, "worker" + number + "-" + ++lives));
    application.joining().accept(life.host.name());
    life.connection.start(life::fetched);
  }

  public boolean isWorking() {
    return life.host.isAlive() && !life.inWork.isEmpty();
  }

  public void kill() {
    if (life.host.isAlive()) {
      world.note(life.host.name(), "dies");
      life.connection.died();
      life.host.crash();
      cluster.network().breakCallsOf(life.host);
      world.after(RESTART.toNanos(), this::start);
    }
  }

  /** One process. Its threads take the messages in the order of their arrival. */
  private final class Life {
    private final Host host;
    private final Prefetcher connection;
    private final ArrayDeque<Prefetcher.Fetched> waiting = new ArrayDeque<>();
    private final List<Sent> inWork = new ArrayList<>();

    Life(Host host) {
      this.host = host;
      var client = new Client(host, cluster, model);
      this.connection =
          switch (application.protocol()) {
            case STREAM -> new StreamPrefetcher(client, host.name(), group);
            case PUSH -> new PushPrefetcher(client, host.name(), group);
            case POP -> new PopPrefetcher(client, number, group, application.invisible());
          };
    }

    void fetched(Prefetcher.Fetched message) {
      waiting.add(message);
      host.next(this::work);
    }

    private void work() {
      Iterator<Prefetcher.Fetched> all = waiting.iterator();
      while (host.isAlive() && inWork.size() < application.threads() && all.hasNext()) {
        Prefetcher.Fetched next = all.next();
        if (!waitsInOrder(next.message())) {
          all.remove();
          begin(next);
        }
      }
    }

    private boolean waitsInOrder(Sent message) {
      return group.settings().fifo()
          && inWork.stream().anyMatch(other -> other.messageGroup().equals(message.messageGroup()));
    }

    private void begin(Prefetcher.Fetched next) {
      if (world.nowNanos() >= next.untilNanos()) {
        connection.finished();
        return;
      }
      TrueDeadLetters.Fate fate = check.called(next.message());
      if (fate == TrueDeadLetters.Fate.KILLS) {
        kill();
        return;
      }
      inWork.add(next.message());
      Duration time =
          fate == TrueDeadLetters.Fate.OVERRUNS
              ? application.invisible().plusSeconds(1)
              : application.work().get();
      host.after(time.toNanos(), () -> end(next, fate == TrueDeadLetters.Fate.SUCCEEDS));
    }

    private void end(Prefetcher.Fetched done, boolean success) {
      inWork.remove(done.message());
      if (world.nowNanos() < done.untilNanos()) {
        if (success) {
          check.succeeded(done.message());
        }
        done.answer().accept(success);
      }
      connection.finished();
      work();
    }
  }
}
