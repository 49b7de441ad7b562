/**
 * Topics, consumer groups, users, rules and quotas as a file: its export, and the changes that
 * apply it. The command line and the console share this package. Its calls block.
 */
package io.keelmq.client.definitions;
