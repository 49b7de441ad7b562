/**
 * Actions on many stored messages: which messages, how the work is bounded and counted, and what is
 * done to each. The command line and the console share them. They use only the client's public API,
 * so they have the rights of the client that they are given.
 */
package io.keelmq.client.bulk;
