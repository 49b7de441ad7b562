package io.keelmq.route;

import java.util.List;
import java.util.Map;

/**
 * A queue as Remoting clients see it. When a topic moves, a new queue replaces an old one, and
 * starts at offset 0. Those clients keep the id of the first queue, and count the offsets on.
 * Immutable.
 *
 * @param id what these clients call {@code queueId}
 * @param links the queues, oldest first; at least one
 */
public record QueueChain(int id, List<Link> links) {

  /**
   * One queue of a chain.
   *
   * @param start the offset in the chain of the queue's offset 0
   * @param end the start of the next link; {@link Long#MAX_VALUE} in the last one
   */
  public record Link(int queue, long start, long end) {

    public boolean isLast() {
      return end == Long.MAX_VALUE;
    }

    /** The offset in this queue that is closest to an offset of the chain. */
    public long nearest(long chainOffset) {
      return Math.max(start, Math.min(chainOffset, end)) - start;
    }
  }

  public QueueChain {
    links = List.copyOf(links);
  }

  /** A queue that has its number as its id, and has never been replaced. */
  public static QueueChain of(int queue) {
    return new QueueChain(queue, List.of(new Link(queue, 0, Long.MAX_VALUE)));
  }

  /** The link that has, or will have, the message at an offset of the chain. */
  public Link at(long offset) {
    for (Link link : links) {
      if (offset < link.end()) {
        return link;
      }
    }
    return last();
  }

  /**
   * Joins places in the queues to one offset of the chain: the first that is not at the end of its
   * queue.
   *
   * @param offsets by queue. A queue that is missing has nothing to read
   */
  public long join(Map<Integer, Long> offsets) {
    for (Link link : links) {
      Long offset = offsets.get(link.queue());
      if (offset != null && offset < link.end() - link.start()) {
        return link.start() + offset;
      }
    }
    return last().start();
  }

  public Link last() {
    return links.getLast();
  }
}
