import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.broker.controller.ReplicasManager;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.ControllerConfig;
import org.apache.rocketmq.controller.ControllerManager;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyServerConfig;
import org.apache.rocketmq.store.DefaultMessageStore;
import org.apache.rocketmq.store.ha.autoswitch.AutoSwitchHAService;

/** Two {@link Replicas} of RocketMQ 5 with a controller. Arguments: FOLDER and three ports. */
public class ControlledSource {

  /** The port for replicas listens on all addresses, and no setting changes that. */
  private static final class OnLoopback extends AutoSwitchHAService {
    @Override
    public void init(DefaultMessageStore store) throws IOException {
      super.init(store);
      try {
        Object acceptor = Servers.field(getClass(), "acceptSocketService").get(this);
        Servers.field(acceptor.getClass(), "socketAddressListen")
            .set(acceptor, new InetSocketAddress(Servers.LOOPBACK, 0));
      } catch (IllegalAccessException e) {
        throw new IOException(e);
      }
    }
  }

  public static void main(String[] args) {
    System.setProperty("tls.server.mode", "disabled");
    String controller = Servers.LOOPBACK + ":" + args[3];
    Replicas.run(
        nameServer -> {
          startController(controller, Path.of(args[0], "controller"));
          var settings =
              Map.of(
                  "brokerName",
                  Replicas.BROKER,
                  "brokerId",
                  "-1",
                  "brokerRole",
                  "SLAVE",
                  "namesrvAddr",
                  nameServer,
                  "enableControllerMode",
                  "true",
                  "controllerAddr",
                  controller);
          BrokerController first = startBroker(args[0], args[1], settings);
          Servers.until(() -> Replicas.isMaster(first));
          BrokerController second = startBroker(args[0], args[2], settings);
          Servers.until(
              () -> first.getReplicasManager().getSyncStateSet().getSyncStateSet().size() == 2);
          return List.of(first, second);
        });
  }

  private static void startController(String address, Path folder) throws Exception {
    var config = new ControllerConfig();
    config.setControllerDLegerGroup("controllers");
    config.setControllerDLegerPeers("n0-" + address);
    config.setControllerDLegerSelfId("n0");
    config.setControllerStorePath(folder.toString());
    config.setMappedFileSize(1 << 20);
    var listener = new NettyServerConfig();
    listener.setBindAddress(Servers.LOOPBACK);
    var manager = new ControllerManager(config, listener, new NettyClientConfig());
    Servers.check(manager.initialize());
    Servers.onLoopback(manager.getController().getRemotingServer());
    manager.start();
    Servers.until(manager.getController()::isLeaderState);
  }

  private static BrokerController startBroker(
      String home, String port, Map<String, String> settings) throws Exception {
    BrokerController broker =
        Servers.prepareBroker(
            new BrokerConfig(), Integer.parseInt(port), Path.of(home, port), settings);
    var replication = new OnLoopback();
    Servers.field(DefaultMessageStore.class, "haService")
        .set(broker.getMessageStore(), replication);
    Servers.field(ReplicasManager.class, "haService").set(broker.getReplicasManager(), replication);
    Servers.start(broker);
    return broker;
  }
}
