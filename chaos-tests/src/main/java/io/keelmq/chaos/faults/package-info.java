/**
 * Faults for a running cluster: kills, pauses, cut links, power cuts, damaged files and full disks;
 * and access to its replicas.
 */
package io.keelmq.chaos.faults;
