/**
 * Clusters of real processes on one machine, for {@code scripts/cluster}, {@code scripts/demo} and
 * the chaos tests. Unless a class says otherwise, it is owned by the thread that calls it. May
 * import {@code io.keelmq.client} and {@code io.keelmq.common}. Uses the servers only as programs:
 * by main class, settings and ports.
 */
package io.keelmq.local;
