import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.BrokerConfig;

/**
 * One of {@link Replicas} and a name server, which both require TLS with a client certificate.
 * Arguments: FOLDER PORT. The folder has the files ca.crt, n1.crt and n1.key.
 */
public class TlsSource {
  public static void main(String[] args) {
    System.setProperty("tls.enable", "true");
    System.setProperty("tls.test.mode.enable", "false");
    System.setProperty("tls.server.mode", "enforcing");
    System.setProperty("tls.server.need.client.auth", "require");
    System.setProperty("tls.server.authClient", "true");
    System.setProperty("tls.server.trustCertPath", Path.of(args[0], "ca.crt").toString());
    for (String side : List.of("tls.server", "tls.client")) {
      System.setProperty(side + ".certPath", Path.of(args[0], "n1.crt").toString());
      System.setProperty(side + ".keyPath", Path.of(args[0], "n1.key").toString());
    }
    Replicas.run(
        nameServer ->
            List.of(
                Servers.startBroker(
                    new BrokerConfig(),
                    Integer.parseInt(args[1]),
                    Path.of(args[0], "store"),
                    Map.of(
                        "brokerName",
                        Replicas.BROKER,
                        "namesrvAddr",
                        nameServer,
                        "useTLS",
                        "true"))));
  }
}
