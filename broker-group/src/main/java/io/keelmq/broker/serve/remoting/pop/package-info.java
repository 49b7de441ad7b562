/**
 * POP consumers of the Remoting protocol, as a translation to the leases of {@code polls}. A pop is
 * a poll, an acknowledgement is {@code ACK}, and a change of the invisible time is {@code NACK}.
 * Nothing is stored for POP alone.
 *
 * <p>Handlers run on the loops of the connections, and never block there.
 */
package io.keelmq.broker.serve.remoting.pop;
