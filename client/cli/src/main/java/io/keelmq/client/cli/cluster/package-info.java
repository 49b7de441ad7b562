/**
 * The commands for brokers, broker groups and their members, backups, the archive and {@code
 * doctor}.
 */
package io.keelmq.client.cli.cluster;
