package io.keelmq.chaos.live;

import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.network.Network;
import io.keelmq.chaos.power.PowerDisks;
import java.util.Optional;

/**
 * A running cluster with its load.
 *
 * @param programs each has a host of its name in the network
 * @param network empty if all processes use the loopback address
 * @param disks empty if no fault cuts the power
 */
record Testbed(
    Faults faults, Programs programs, Optional<Network> network, Optional<PowerDisks> disks) {}
