package io.keelmq.broker.app;

import io.keelmq.broker.operate.console.WebConsole;
import io.keelmq.broker.operate.inspect.Inspections;
import io.keelmq.broker.operate.rocketmq.AdminApi;
import io.keelmq.broker.replica.datadir.BrokerFolder;
import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.rocketmq.RocketmqProtocols;
import io.keelmq.client.KeelClient;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.server.Metrics;
import io.keelmq.server.OpsServer;
import io.keelmq.server.Scheduler;
import java.nio.file.Path;
import java.time.InstantSource;

/**
 * The parts of a broker that only operators use: the console, the inspection of messages, and
 * RocketMQ's admin service. Thread-safe.
 */
final class OperatorTools {

  private final BrokerOptions options;
  private final OwnClients clients;
  private final AdminApi adminApi;
  private final Inspections inspections;
  private final WebConsole console;

  /**
   * Adds its services to the client port.
   *
   * @param wall the time of day of the broker's groups
   */
  OperatorTools(
      BrokerOptions options,
      EdgeSecurity security,
      GrpcServers servers,
      RocketmqProtocols rocketmq,
      InstantSource wall) {
    Scheduler scheduler = servers.port().scheduler();
    this.options = options;
    this.clients =
        new OwnClients(options.nameServers(), security.memberCalls(), scheduler::nanoTime);
    this.adminApi = new AdminApi(rocketmq, clients::ofBroker, options.rocketmq(), scheduler, wall);
    this.inspections = new Inspections(options.inspect(), servers, this::folderOf, wall);
    this.console =
        new WebConsole(
            options.node(), options.opsAdvertised().host(), security, clients, scheduler, wall);
    servers.add(adminApi::serve);
    servers.add(inspections);
  }

  /** A client of the cluster with the broker's own rights. */
  KeelClient client() {
    return clients.ofBroker();
  }

  Inspections inspections() {
    return inspections;
  }

  void start(Metrics metrics, OpsServer ops) {
    inspections.start(metrics, options.node());
    if (options.hasConsole()) {
      ops.mount(WebConsole.PATH, console);
    }
  }

  void close() {
    console.close();
    adminApi.close();
    clients.close();
    inspections.close();
  }

  private Path folderOf(String group) {
    return group.equals(options.brokerGroup())
        ? options.dataFolder()
        : BrokerFolder.ofGroup(options.dataFolder(), group);
  }
}
