package io.keelmq.route;

import io.keelmq.route.QueueChain.Link;
import io.keelmq.v1.Topic;
import java.util.ArrayList;
import java.util.List;

/**
 * The queues of a topic as Remoting clients see them. Each queue that continues no other one begins
 * a {@link QueueChain}, and gets the next id. So neither a move nor growth changes an id.
 * Immutable.
 */
public final class QueueChains {

  /** The chains of a topic that is not known: each queue has its number as its id. */
  public static final QueueChains NONE = new QueueChains(0, List.of(), List.of());

  private static final long UNDECIDED = -2;

  private final List<QueueChain> chains = new ArrayList<>();
  private final int[] ids;
  private final long[] offsets;

  /** The lists are those of {@link io.keelmq.v1.Spread}, and may be damaged. */
  QueueChains(int queues, List<Integer> follows, List<Long> starts) {
    ids = new int[queues];
    offsets = new long[queues];
    var links = new ArrayList<List<Link>>();
    for (int queue = 0; queue < queues; queue++) {
      int before = queue < follows.size() ? follows.get(queue) : -1;
      long start = before >= 0 && before < queue && queue < starts.size() ? starts.get(queue) : -1;
      if (start >= 0) {
        ids[queue] = ids[before];
        offsets[queue] = start;
        List<Link> chain = links.get(ids[queue]);
        Link sealed = chain.removeLast();
        chain.add(new Link(sealed.queue(), sealed.start(), start));
        chain.add(new Link(queue, start, Long.MAX_VALUE));
      } else if (start == UNDECIDED) {
        ids[queue] = ids[before];
      } else {
        ids[queue] = links.size();
        links.add(new ArrayList<>(List.of(new Link(queue, 0, Long.MAX_VALUE))));
      }
    }
    links.forEach(chain -> chains.add(new QueueChain(chains.size(), chain)));
  }

  /** The chains of a topic as a broker describes it. */
  public static QueueChains of(Topic topic) {
    return new QueueChains(
        topic.getQueues(), topic.getSpread().getFollowsList(), topic.getSpread().getStartsList());
  }

  /** The number of chains; their ids start at 0. */
  public int size() {
    return chains.size();
  }

  /**
   * @param id below {@link #size}
   */
  public QueueChain get(int id) {
    return chains.get(id);
  }

  /** The chain to which a queue belongs. */
  public QueueChain with(int queue) {
    return queue >= 0 && queue < ids.length ? get(ids[queue]) : QueueChain.of(queue);
  }

  /** The id under which clients see a queue. */
  public int idOf(int queue) {
    return queue >= 0 && queue < ids.length ? ids[queue] : queue;
  }

  /**
   * The offset that clients see for an offset of a queue. A negative one stands for none, and
   * stays.
   */
  public long offsetOf(int queue, long offset) {
    return offset >= 0 && queue >= 0 && queue < offsets.length ? offsets[queue] + offset : offset;
  }
}
