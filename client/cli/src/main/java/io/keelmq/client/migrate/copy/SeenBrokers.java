package io.keelmq.client.migrate.copy;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The brokers of RocketMQ that a migration has seen. Name servers forget a broker that is down, so
 * the journal keeps them.
 */
public record SeenBrokers(Journal journal) {
  private static final String KEY = "* broker ";

  public void remember(Collection<String> brokers) {
    brokers.forEach(broker -> journal.put(KEY + broker, List.of(1L)));
  }

  /**
   * The remembered brokers, and those that have checkpoints.
   *
   * @param only the topics whose checkpoints count; empty: all
   */
  public Set<String> read(Collection<String> only) {
    Set<String> brokers = Checkpoint.brokers(journal, only);
    brokers.addAll(journal.below(KEY).keySet());
    return brokers;
  }
}
