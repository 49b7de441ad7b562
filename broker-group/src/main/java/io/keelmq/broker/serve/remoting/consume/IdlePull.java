package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.read.QueueReads;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.route.QueueChain;
import java.util.OptionalLong;

/**
 * A member's pull while it waits at the end of its queue, at a replica on this broker. A reset or a
 * change of the topic ends the wait. Until then, the commit that the client repeats every few
 * seconds needs only one check: that the group still has this offset. Owned by the connection's
 * loop.
 *
 * @param topicId empty if the topic does not exist yet, as that of a group's retries before the
 *     first one
 */
record IdlePull(
    QueueSession session, ServerContext home, QueueChain chain, OptionalLong topicId, long offset) {

  /** Whether a commit would change nothing, and reveal nothing. */
  boolean makesNeedless(long commit) {
    return commit == offset
        && session.hasCommitted(chain, offset)
        && (topicId.isEmpty() || isStored());
  }

  private boolean isStored() {
    QueueChain.Link last = chain.last();
    // At the start of a later link, its offset says nothing about those of the earlier ones.
    return (offset == 0 || offset > last.start())
        && QueueReads.committedInMemory(home, session.at.group(), topicId.getAsLong(), last.queue())
                .orElse(-1)
            == offset - last.start();
  }
}
