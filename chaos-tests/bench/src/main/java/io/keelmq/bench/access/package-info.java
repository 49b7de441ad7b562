/**
 * Clusters with users and TLS, and the programs that measure rights, quotas and fairness on them.
 * Each program runs on its main thread.
 */
package io.keelmq.bench.access;
