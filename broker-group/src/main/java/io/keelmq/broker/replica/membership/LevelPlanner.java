package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.state.model.LevelRange;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether a group's level can be raised: when all replicas that receive its entries (this
 * one, the other voters and the learners) have reported that they support the next level.
 *
 * <p>A group does not serve below {@link LevelRange#SERVED}, so up to that level it does not wait
 * for a minority that is down. Such a replica stops at the entry if it returns with an older
 * version. Stateless.
 */
final class LevelPlanner {

  /**
   * Raft's configuration on the leader.
   *
   * @param voters the other voters
   * @param alive the voters and learners that answer the leader
   */
  record Others(List<PeerId> voters, List<PeerId> learners, Set<PeerId> alive) {}

  private LevelPlanner() {}

  /**
   * @param level the group's current level
   * @param heard recent reports, from this leadership
   * @return the level to raise the group to; empty to keep the current one
   */
  static OptionalInt next(int level, LevelRange own, Others others, Map<PeerId, LevelRange> heard) {
    int next = level + 1;
    long heardVoters = 1 + others.voters().stream().filter(heard::containsKey).count();
    boolean skipsDead = next <= LevelRange.SERVED && 2 * heardVoters > others.voters().size() + 1;
    boolean supported =
        own.covers(next)
            && Stream.concat(others.voters().stream(), others.learners().stream())
                .allMatch(peer ->
                    heard.containsKey(peer)
                        ? heard.get(peer).covers(next)
                        : skipsDead && !others.alive().contains(peer));
    return supported ? OptionalInt.of(next) : OptionalInt.empty();
  }
}
