/**
 * Leases for clients without a stream: long polls at any broker and over several broker groups,
 * receipt handles, and settling by handle. A protocol supplies the form of its requests and
 * responses as a {@link io.keelmq.broker.serve.polls.PollTranslation}.
 *
 * <p>Each poll has a serial executor, and never blocks. Imports no protocol.
 */
package io.keelmq.broker.serve.polls;
