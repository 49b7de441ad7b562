package io.keelmq.local;

import io.keelmq.common.HostPort;
import java.util.List;

/**
 * One process of a local cluster: its ID and its ports. Immutable. Stored in the cluster's file,
 * because a broker group stores its members' addresses.
 *
 * @param id {@code n1}.. for brokers, {@code ns1}.. for name servers
 * @param clientPort the port for clients; a name server's only gRPC port
 * @param raftPort 0 for a name server
 * @param host {@link #HOST}, or its address or name in the network namespace that is named after
 *     its ID
 */
public record Node(String id, Role role, int clientPort, int raftPort, int opsPort, String host) {

  public enum Role {
    NAME_SERVER("io.keelmq.nameserver.NameServerMain", "nameserver.jvm"),
    BROKER("io.keelmq.broker.app.BrokerMain", "broker.jvm");

    private final String mainClass;
    private final String jvmFile;

    Role(String mainClass, String jvmFile) {
      this.mainClass = mainClass;
      this.jvmFile = jvmFile;
    }

    String mainClass() {
      return mainClass;
    }

    /** The file of JVM options in the distribution's {@code conf}. */
    String jvmFile() {
      return jvmFile;
    }
  }

  public static final String HOST = "127.0.0.1";

  /** A node on the loopback address. */
  public Node(String id, Role role, int clientPort, int raftPort, int opsPort) {
    this(id, role, clientPort, raftPort, opsPort, HOST);
  }

  /** The beginning of a command that runs in a network namespace, in the same process. */
  public static List<String> enter(String namespace) {
    return List.of("nsenter", "--net=/run/netns/" + namespace);
  }

  boolean hasNamespace() {
    return !host.equals(HOST);
  }

  public boolean isBroker() {
    return role == Role.BROKER;
  }

  public HostPort client() {
    return new HostPort(host, clientPort);
  }

  /** For brokers only. */
  public HostPort raft() {
    return new HostPort(host, raftPort);
  }

  public HostPort ops() {
    return new HostPort(host, opsPort);
  }
}
