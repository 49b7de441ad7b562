package io.keelmq.broker.app;

import io.keelmq.access.ClusterSecret;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.replica.Pulse;
import io.keelmq.broker.replica.archive.ArchiveAccess;
import io.keelmq.raftlog.disk.Disk;
import io.keelmq.server.Dialer;
import io.keelmq.server.Metrics;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Shutdown;
import io.keelmq.server.Timing;
import io.keelmq.server.tls.Certificates;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What all broker groups use of their process. Immutable.
 *
 * @param shutdown ends the process
 * @param metrics each group adds its own
 * @param version of the software
 * @param disk for the logs
 * @param dialer for the connections to other brokers and to name servers
 * @param certificates loaded before the first group opens
 * @param secret reads the users file once, when the first group opens
 */
record BrokerProcess(
    BrokerOptions options,
    Shutdown shutdown,
    Metrics metrics,
    MemoryBudget memory,
    Scheduler scheduler,
    Timing timing,
    Pulse pulse,
    String version,
    Disk disk,
    Dialer dialer,
    Optional<ArchiveAccess> archive,
    Certificates certificates,
    Supplier<ClusterSecret> secret) {}
