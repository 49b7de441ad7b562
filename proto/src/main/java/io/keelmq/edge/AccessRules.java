package io.keelmq.edge;

import java.util.Map;

/** Decides who may call which RPC of a broker or name server that has users. */
final class AccessRules {

  /** From the widest to the narrowest. Each includes the callers of the next one. */
  enum Callers {
    /** With and without credentials. */
    ANYBODY,
    /** Users of the users file, and members. */
    USERS,
    /** Brokers and name servers with the same users file. */
    MEMBERS
  }

  static final String ROCKETMQ = "apache.rocketmq.v2.MessagingService";

  private static final Map<String, Callers> SERVICES =
      Map.ofEntries(
          Map.entry(ROCKETMQ, Callers.USERS),
          Map.entry("keelmq.v1.Streams", Callers.USERS),
          Map.entry("keelmq.v1.Admin", Callers.USERS),
          Map.entry("keelmq.v1.Inspect", Callers.USERS),
          Map.entry("apache.rocketmq.v2.Admin", Callers.USERS),
          Map.entry("keelmq.v1.NameServer", Callers.USERS),
          Map.entry("keelmq.v1.Storage", Callers.MEMBERS),
          Map.entry("keelmq.v1.Checks", Callers.MEMBERS),
          Map.entry("keelmq.v1.Polls", Callers.MEMBERS),
          Map.entry("keelmq.v1.Catalogue", Callers.MEMBERS),
          // Load balancers and orchestrators probe it and have no credentials.
          Map.entry("grpc.health.v1.Health", Callers.ANYBODY),
          // Reveals only what the published .proto files contain.
          Map.entry("grpc.reflection.v1.ServerReflection", Callers.ANYBODY),
          // Reveals who is connected.
          Map.entry("grpc.channelz.v1.Channelz", Callers.USERS));

  private static final Map<String, Callers> METHODS =
      Map.of(
          "keelmq.v1.Admin/JoinReplica", Callers.MEMBERS,
          "keelmq.v1.NameServer/Report", Callers.MEMBERS);

  private AccessRules() {}

  /** An RPC without a rule is for members only. */
  static Callers of(String service, String fullMethodName) {
    Callers ofMethod = METHODS.get(fullMethodName);
    return ofMethod != null ? ofMethod : SERVICES.getOrDefault(service, Callers.MEMBERS);
  }
}
