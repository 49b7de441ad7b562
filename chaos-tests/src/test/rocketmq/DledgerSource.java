import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.remoting.RemotingServer;
import org.apache.rocketmq.store.DefaultMessageStore;

/**
 * Three {@link Replicas} with DLedger. Arguments: FOLDER, three broker ports, three for DLedger.
 */
public class DledgerSource {
  private static final int REPLICAS = 3;

  public static void main(String[] args) {
    System.setProperty("tls.server.mode", "disabled");
    String peers =
        "n0-%1$s:%2$s;n1-%1$s:%3$s;n2-%1$s:%4$s"
            .formatted(Servers.LOOPBACK, args[4], args[5], args[6]);
    Replicas.run(
        nameServer -> {
          var replicas = new ArrayList<BrokerController>();
          for (int id = 0; id < REPLICAS; id++) {
            var settings =
                Map.of(
                    "brokerName",
                    Replicas.BROKER,
                    "brokerId",
                    "-1",
                    "namesrvAddr",
                    nameServer,
                    "enableDLegerCommitLog",
                    "true",
                    "dLegerGroup",
                    Replicas.BROKER,
                    "dLegerPeers",
                    peers,
                    "dLegerSelfId",
                    "n" + id);
            int port = Integer.parseInt(args[1 + id]);
            BrokerController replica =
                Servers.prepareBroker(
                    new BrokerConfig(), port, Path.of(args[0], "n" + id), settings);
            Object part = ((DefaultMessageStore) replica.getMessageStore()).getCommitLog();
            for (String name : "dLedgerServer dLedgerRpcService remotingServer".split(" ")) {
              part = Servers.field(part.getClass(), name).get(part);
            }
            Servers.onLoopback((RemotingServer) part);
            replicas.add(replica);
          }
          for (BrokerController replica : replicas) {
            Servers.start(replica);
          }
          return replicas;
        });
  }
}
