/**
 * The commands that send, read, receive and find messages, also pending ones and dead letters.
 * {@code send} prints its receipts on a second thread.
 */
package io.keelmq.client.cli.messages;
