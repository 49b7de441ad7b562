/**
 * Child JVMs that end at a failpoint during a script on a log, on rows or on one replica, and the
 * checks of the remaining folder. Imports the servers' own classes and runs them without servers.
 * Failpoints in whole brokers are in {@code io.keelmq.chaos.drills}.
 */
package io.keelmq.chaos.kills;
