/**
 * The objects of the archive that a backup refers to: which ones it needs, whether they are sound,
 * and their copies inside a backup. It runs in the command line, on the caller's thread, and
 * without a replica.
 */
package io.keelmq.broker.replica.backup;
