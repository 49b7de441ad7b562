/** The commands for topics and consumer groups. */
package io.keelmq.client.cli.topics;
