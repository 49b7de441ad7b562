/** The commands for brokers, broker groups and their members, backups and {@code doctor}. */
package io.keelmq.client.cli.cluster;
