import io.netty.bootstrap.ServerBootstrap;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.namesrv.NamesrvConfig;
import org.apache.rocketmq.namesrv.NamesrvController;
import org.apache.rocketmq.remoting.RemotingServer;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyServerConfig;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.store.DefaultMessageStore;
import org.apache.rocketmq.store.config.MessageStoreConfig;

/** Starts servers of RocketMQ 4.9 or 5.x in this process. They listen only on 127.0.0.1. */
final class Servers {
  static final String LOOPBACK = "127.0.0.1";
  static final boolean VERSION_4 =
      MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V4");

  /** Small files, and nothing is refused or forgotten on a slow or full machine. */
  private static final String SETTINGS =
      """
      brokerIP1=127.0.0.1 brokerIP2=127.0.0.1 haListenPort=0 fetchNamesrvAddrByAddressServer=false
      autoCreateTopicEnable=false reviveQueueNum=1
      mappedFileSizeCommitLog=16777216 mappedFileSizeTimerLog=1048576 maxHashSlotNum=1000 maxIndexNum=10000
      brokerFastFailureEnable=false registerBrokerTimeoutMills=60000 brokerNotActiveTimeoutMillis=3600000
      osPageCacheBusyTimeOutMills=3600000 cleanResourceInterval=3600000 cleanFileForciblyEnable=false
      diskSpaceWarningLevelRatio=100
      """;

  static {
    System.setProperty(RemotingCommand.REMOTING_VERSION_KEY, "" + MQVersion.CURRENT_VERSION);
    if (VERSION_4) {
      System.setProperty("rocketmq.broker.diskSpaceWarningLevelRatio", "1");
      System.setProperty("rocketmq.broker.diskSpaceCleanForciblyRatio", "1");
    }
  }

  private Servers() {}

  /** Returns its address. */
  static String startNameServer() throws Exception {
    var names = new NamesrvController(new NamesrvConfig(), listener(0));
    check(names.initialize());
    onLoopback(names.getRemotingServer());
    names.start();
    return LOOPBACK + ":" + names.getRemotingServer().localListenPort();
  }

  /** Starts a broker without replicas. The parameters are those of {@link #prepareBroker}. */
  static BrokerController startBroker(
      BrokerConfig config, int port, Path folder, Map<String, String> more) throws Exception {
    BrokerController broker = prepareBroker(config, port, folder, more);
    withoutReplication((DefaultMessageStore) broker.getMessageStore());
    start(broker);
    if (!VERSION_4 && config.getNamesrvAddr() != null) {
      broker.registerBrokerAll(true, false, true);
    }
    return broker;
  }

  /**
   * @param port 0 for a free one, except in version 4. Otherwise the broker also takes the port
   *     minus 2
   * @param more lines of broker.conf, which system properties override. A version ignores those
   *     that it does not know
   */
  static BrokerController prepareBroker(
      BrokerConfig config, int port, Path folder, Map<String, String> more) throws Exception {
    var settings = new Properties();
    for (String setting : SETTINGS.split("\\s")) {
      settings.setProperty(setting.split("=")[0], setting.split("=")[1]);
    }
    settings.setProperty("storePathRootDir", folder.toString());
    settings.putAll(more);
    settings.putAll(System.getProperties());
    var parts =
        new ArrayList<>(
            List.of(config, listener(port), new NettyClientConfig(), new MessageStoreConfig()));
    if (more.containsKey("authenticationEnabled")) {
      parts.add(
          Class.forName("org.apache.rocketmq.auth.config.AuthConfig")
              .getConstructor()
              .newInstance());
    }
    parts.forEach(part -> MixAll.properties2Object(settings, part));
    BrokerController broker =
        BrokerController.class
            .getConstructor(parts.stream().map(Object::getClass).toArray(Class<?>[]::new))
            .newInstance(parts.toArray());
    check(broker.initialize());
    onLoopback(broker.getRemotingServer());
    onLoopback(
        (RemotingServer)
            (VERSION_4
                ? field(BrokerController.class, "fastRemotingServer").get(broker)
                : BrokerController.class.getMethod("getFastRemotingServer").invoke(broker)));
    return broker;
  }

  static void start(BrokerController broker) throws Exception {
    broker.start();
    if (!VERSION_4 && broker.getBrokerConfig().getNamesrvAddr() != null) {
      awaitNameServer(broker);
    }
  }

  /** Version 5 skips a registration until another thread has connected to the name server. */
  private static void awaitNameServer(BrokerController broker) throws Exception {
    Object calls = broker.getBrokerOuterAPI();
    Object client = field(calls.getClass(), "remotingClient").get(calls);
    var reached = (Map<?, ?>) field(client.getClass(), "availableNamesrvAddrMap").get(client);
    long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (reached.isEmpty()) {
      check(System.nanoTime() - endNanos < 0);
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /** The test has the deadline. */
  static void until(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(50);
    }
  }

  static void check(boolean expected) {
    if (!expected) {
      throw new IllegalStateException("RocketMQ has not done what the test needs");
    }
  }

  private static NettyServerConfig listener(int port) {
    var config = new NettyServerConfig();
    config.setListenPort(port);
    return config;
  }

  /** Version 4 has no setting for that. */
  static void onLoopback(RemotingServer server) throws Exception {
    var bootstrap =
        new ServerBootstrap() {
          @Override
          public ServerBootstrap localAddress(SocketAddress any) {
            return super.localAddress(
                new InetSocketAddress(LOOPBACK, ((InetSocketAddress) any).getPort()));
          }
        };
    field(server.getClass(), "serverBootstrap").set(server, bootstrap);
  }

  /** The port for replicas listens on all addresses, and no setting changes that. */
  private static void withoutReplication(DefaultMessageStore store) throws Exception {
    Field service = field(DefaultMessageStore.class, "haService");
    Object real = service.get(store);
    if (VERSION_4) {
      Object acceptor = field(real.getClass(), "acceptSocketService").get(real);
      field(acceptor.getClass(), "socketAddressListen")
          .set(acceptor, new InetSocketAddress(LOOPBACK, 0));
      return;
    }
    InvocationHandler neverStarts =
        (proxy, method, values) ->
            method.getName().equals("start") ? null : method.invoke(real, values);
    Class<?>[] types = {service.getType()};
    service.set(store, Proxy.newProxyInstance(Servers.class.getClassLoader(), types, neverStarts));
  }

  static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException inherited) {
      return field(type.getSuperclass(), name);
    }
  }
}
