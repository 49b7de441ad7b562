package io.keelmq.bench.plain;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.keelmq.bench.load.Tally;
import io.keelmq.common.Daemons;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Plain clients that share some threads, and end together. Owned by one thread. */
public final class PlainClients implements AutoCloseable {

  /** A sender or a consumer. */
  public interface Client {

    /** Runs on the client's loop. */
    void start();

    /** Runs on any thread. The result completes when the connection may be closed. */
    default CompletableFuture<?> finish() {
      return CompletableFuture.completedFuture(true);
    }
  }

  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(
          Runtime.getRuntime().availableProcessors(),
          Daemons.named("plain"),
          NioIoHandler.newFactory());
  private final Map<Caller, Client> started = new HashMap<>();
  private final Tally tally;

  /**
   * @param tally counts the calls that fail
   */
  public PlainClients(Tally tally) {
    this.tally = tally;
  }

  /**
   * @param brokers the client uses the first, and the next when its connection fails
   */
  public void start(String id, List<Node> brokers, Function<Caller, Client> kind) {
    var caller = new Caller(id, brokers, loops.next(), tally);
    Client client = kind.apply(caller);
    started.put(caller, client);
    caller.after(Duration.ZERO, client::start);
  }

  @Override
  public void close() {
    var ends = started.values().stream().map(Client::finish).toList();
    Waiting.until(Caller.TIMEOUT.multipliedBy(2), () -> ends.stream().allMatch(Future::isDone));
    loops
        .shutdownGracefully(0, 0, TimeUnit.SECONDS)
        .awaitUninterruptibly(Caller.TIMEOUT.toMillis());
    started.keySet().forEach(Caller::close);
  }
}
