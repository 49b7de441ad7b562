package io.keelmq.client.testing;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.Routes;
import io.keelmq.v1.WatchRoutesRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A name server with the routes that a test sets. Thread-safe. */
public final class FakeNameServer extends NameServerGrpc.NameServerImplBase
    implements AutoCloseable {

  private final Server server;
  private final List<StreamObserver<Routes>> watchers = new ArrayList<>();
  private Routes routes = Routes.newBuilder().setWarmingUp(true).build();

  public FakeNameServer() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .addService(this)
            .build()
            .start();
  }

  public String address() {
    return "127.0.0.1:" + server.getPort();
  }

  /** Sets the routes, and sends them to all watches. */
  public synchronized void say(Routes said) {
    routes = said;
    watchers.forEach(watcher -> watcher.onNext(said));
  }

  /** Replaces the route of one group, and sends the routes to all watches. */
  public synchronized void say(BrokerGroupRoute route) {
    var said = Routes.newBuilder();
    routes.getGroupsList().stream()
        .filter(known -> !known.getBrokerGroup().equals(route.getBrokerGroup()))
        .forEach(said::addGroups);
    say(said.addGroups(route).build());
  }

  @Override
  public synchronized void watchRoutes(
      WatchRoutesRequest request, StreamObserver<Routes> responses) {
    ((ServerCallStreamObserver<Routes>) responses)
        .setOnCancelHandler(() -> {
          synchronized (this) {
            watchers.remove(responses);
          }
        });
    watchers.add(responses);
    responses.onNext(routes);
  }

  @Override
  public synchronized void getRoutes(GetRoutesRequest request, StreamObserver<Routes> responses) {
    responses.onNext(routes);
    responses.onCompleted();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
