import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.FilterExpression;
import apache.rocketmq.v2.FilterType;
import apache.rocketmq.v2.MessagingServiceGrpc;
import apache.rocketmq.v2.NotifyClientTerminationRequest;
import apache.rocketmq.v2.Resource;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.Subscription;
import apache.rocketmq.v2.SubscriptionEntry;
import apache.rocketmq.v2.TelemetryCommand;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/**
 * RocketMQ with parts that are easy to overlook. Only the second of two name servers knows broker
 * b, and the consumer of the group CID_ONSALE is behind a separate proxy. The program takes a
 * FOLDER, and prints "= NAME_SERVERS". After a line of input, the consumer leaves, and the program
 * prints that again.
 */
public class ProxiedSource {
  private static final String HEARTBEATS = "DefaultHeartBeatSyncerTopic";
  private static final Resource GROUP = Resource.newBuilder().setName("CID_ONSALE").build();

  public static void main(String[] args) {
    try {
      Path folder = Path.of(args[0]);
      String first = Servers.startNameServer();
      String second = Servers.startNameServer();
      BrokerController a = startBroker("a", first + ";" + second, folder);
      startBroker("b", second, folder);
      Channel proxy = connect(SeparateProxy.start(first, folder));
      subscribe(proxy);
      awaitHeartbeats(a, 1);
      System.out.println("= " + first + ";" + second);

      Servers.check(System.in.read() >= 0);
      MessagingServiceGrpc.newBlockingStub(proxy)
          .notifyClientTermination(
              NotifyClientTerminationRequest.newBuilder().setGroup(GROUP).build());
      awaitHeartbeats(a, 2);
      System.out.println("= " + first + ";" + second);
      System.in.readAllBytes();
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private static BrokerController startBroker(String name, String nameServers, Path folder)
      throws Exception {
    var config = new BrokerConfig();
    config.setBrokerName(name);
    config.setNamesrvAddr(nameServers);
    BrokerController broker = Servers.startBroker(config, 0, folder.resolve(name), Map.of());
    broker.getTopicConfigManager().updateTopicConfig(new TopicConfig("orders", 1, 1, 6));
    var group = new SubscriptionGroupConfig();
    group.setGroupName(GROUP.getName());
    broker.getSubscriptionGroupManager().updateSubscriptionGroupConfig(group);
    broker.registerBrokerAll(true, false, true);
    return broker;
  }

  private static Channel connect(String address) {
    var headers = new Metadata();
    Map.of("x-mq-client-id", "c1", "x-mq-language", "JAVA", "x-mq-client-version", "5.2.0")
        .forEach(
            (key, value) ->
                headers.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value));
    return NettyChannelBuilder.forTarget(address)
        .usePlaintext()
        .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
        .build();
  }

  /** An SDK begins with this message on its telemetry stream. */
  private static void subscribe(Channel proxy) {
    var entry =
        SubscriptionEntry.newBuilder()
            .setTopic(Resource.newBuilder().setName("orders"))
            .setExpression(
                FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*"));
    var settings =
        Settings.newBuilder()
            .setClientType(ClientType.SIMPLE_CONSUMER)
            .setSubscription(Subscription.newBuilder().setGroup(GROUP).addSubscriptions(entry));
    MessagingServiceGrpc.newStub(proxy)
        .telemetry(
            new StreamObserver<>() {
              @Override
              public void onNext(TelemetryCommand ignored) {}

              @Override
              public void onError(Throwable e) {
                e.printStackTrace();
              }

              @Override
              public void onCompleted() {}
            })
        .onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
  }

  private static void awaitHeartbeats(BrokerController broker, int count) throws Exception {
    while (broker.getMessageStore().getMaxOffsetInQueue(HEARTBEATS, 0) < count) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }
}
