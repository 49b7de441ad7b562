package io.keelmq.broker.serve.rpc;

import io.keelmq.common.HostPort;
import java.util.Optional;

/**
 * The identity that a replica reports, initialized or not. Immutable.
 *
 * @param node its name in the broker group, such as n1
 * @param clientAddress host:port where clients and other replicas reach it
 * @param bootId increases with every start of the process
 * @param stableAddress leads to any broker, and replaces the client address in routes
 * @param outerAddress replaces both for the clients of outer listeners
 */
public record ReportedIdentity(
    String brokerGroup,
    String node,
    String clientAddress,
    String raftAddress,
    String opsAddress,
    String softwareVersion,
    long bootId,
    Optional<HostPort> stableAddress,
    Optional<HostPort> outerAddress) {}
