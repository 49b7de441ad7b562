import io.keelmq.bench.compare.Adapter.Setup;
import io.keelmq.bench.compare.Workload;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** What an operator does with {@code mqadmin} before the clients of a load start. */
final class RocketmqAdmin implements AutoCloseable {

  private static final int SLAVES = 2;
  private static final int TIMEOUT_MILLIS = 15_000;

  private final Setup setup;
  private final DefaultMQAdminExt admin;

  RocketmqAdmin(Setup setup) throws Exception {
    this.setup = setup;
    admin = new DefaultMQAdminExt(signer(setup), TIMEOUT_MILLIS);
    admin.setNamesrvAddr(setup.nameServers().replace(',', ';'));
    admin.setUseTLS(setup.isSecure());
    admin.start();
  }

  /** Null without users, as RocketMQ's constructors expect. */
  static RPCHook signer(Setup setup) {
    return setup.isSecure()
        ? new AclClientRPCHook(new SessionCredentials(setup.user(), setup.secret()))
        : null;
  }

  /** Fails while a slave of RocketMQ is missing. */
  void createTopics() throws Exception {
    String master =
        admin.examineBrokerClusterInfo().getBrokerAddrTable().get("bench").getBrokerAddrs().get(0L);
    if (admin.getBrokerHAStatus(master).getHaConnectionInfo().size() < SLAVES) {
      throw new IllegalStateException("a slave is not connected");
    }
    for (String topic : setup.topics()) {
      var config = new TopicConfig(topic, setup.queues(), setup.queues());
      config.getAttributes().put("+message.type", setup.load().type().name());
      admin.createAndUpdateTopicConfig(master, config);
    }
  }

  /** Creates a consumer group at the brokers of the first topic. */
  void createGroup(String group) throws Exception {
    String topic = setup.topics().get(0);
    for (BrokerData broker : admin.examineTopicRouteInfo(topic).getBrokerDatas()) {
      var config = new SubscriptionGroupConfig();
      config.setGroupName(group);
      admin.createAndUpdateSubscriptionGroupConfig(broker.selectBrokerAddr(), config);
      if (setup.load().consumer() == Workload.Receiver.POP) {
        admin.setMessageRequestMode(
            broker.selectBrokerAddr(), topic, group, MessageRequestMode.POP, 0, TIMEOUT_MILLIS);
      }
    }
  }

  @Override
  public void close() {
    admin.shutdown();
  }
}
