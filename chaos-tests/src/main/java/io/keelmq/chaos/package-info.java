/**
 * Fault injection: a workload on a cluster, faults during it, and checks of what the clients saw.
 * {@code program} is the entry. It may import every module, and is not part of the tarball.
 */
package io.keelmq.chaos;
