package io.keelmq.client.migrate.rocketmq;

import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The brokers that RocketMQ's name servers know, and the addresses of their masters. Thread-safe.
 */
final class Masters {
  private static final String MASTER_ID = "0";

  private record Broker(String cluster, Map<String, String> addresses) {
    static Broker of(RemotingJson json) {
      return new Broker(json.text("cluster"), Tables.texts(json, "brokerAddrs"));
    }
  }

  private final Sdk sdk;
  private final List<String> nameServers;

  /** A broker stays here while it is down, so that its messages do not seem to be gone. */
  private final Map<String, String> clusters = new ConcurrentHashMap<>();

  private final Map<String, String> addresses = new ConcurrentHashMap<>();
  private volatile int lastAnswering;

  Masters(Sdk sdk, List<String> nameServers) {
    this.sdk = sdk;
    this.nameServers = nameServers;
  }

  /** Asks the name servers in turn, until one knows a broker. A restarted one knows none. */
  void refresh() throws IOException {
    var failure =
        new IOException("no broker is registered at RocketMQ's name servers " + nameServers);
    int first = lastAnswering;
    for (int tried = 0; tried < nameServers.size(); tried++) {
      int index = (first + tried) % nameServers.size();
      try {
        Map<String, Broker> brokers = ask(nameServers.get(index));
        if (!brokers.isEmpty()) {
          brokers.forEach(this::remember);
          lastAnswering = index;
          return;
        }
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  /** The cluster of each broker. */
  Map<String, String> clusters() {
    return Collections.unmodifiableMap(clusters);
  }

  String address(String broker) throws IOException {
    String address = addresses.get(broker);
    if (address == null) {
      refresh();
      address = addresses.get(broker);
    }
    if (address == null) {
      throw new IOException("RocketMQ's broker " + broker + " has no master");
    }
    return address;
  }

  /** The next call asks the name servers for the master. */
  void forget(String broker, String address) {
    addresses.remove(broker, address);
  }

  private Map<String, Broker> ask(String nameServer) throws IOException {
    Answer answer =
        sdk.call(nameServer, RequestCode.GET_CLUSTER.number(), Map.of(), Rocketmq.TIMEOUT);
    if (!answer.is(ResponseCode.SUCCESS)) {
      throw new Rocketmq.Refusal("name server " + nameServer, answer);
    }
    return answer.json(json -> Tables.objects(json, "brokerAddrTable", Broker::of));
  }

  private void remember(String name, Broker broker) {
    clusters.put(name, broker.cluster());
    addresses.compute(name, (same, old) -> broker.addresses().get(MASTER_ID));
  }
}
