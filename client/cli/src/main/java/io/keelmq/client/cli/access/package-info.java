/**
 * The commands for users, rights, quotas and certificates. They run on the main thread, and import
 * {@code cli.base} and the client library.
 */
package io.keelmq.client.cli.access;
