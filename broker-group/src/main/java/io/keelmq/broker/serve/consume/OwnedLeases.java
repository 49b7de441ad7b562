package io.keelmq.broker.serve.consume;

import io.keelmq.broker.state.model.OffsetSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Who has which leases of a consumer group on a topic, as far as this leader knows, and when each
 * lease is checked next. What a check does is up to the caller: it renews the lease, returns it, or
 * forgets that it existed. Owned by the planner's pass.
 */
final class OwnedLeases {

  /**
   * To whom messages were leased.
   *
   * @param attemptId identifies the poll, as stored in the state; empty for a stream
   */
  record Owner(String clientId, String attemptId) {}

  /** A lease with messages that are not settled. */
  static final class Owned {
    final LeaseKey lease;
    final Owner owner;

    /** Since when this leader knows the lease. */
    final long sinceNanos;

    /** Whether the lease is known to have reached its client. */
    boolean reached = true;

    /** The {@link Attachment#copy} of the last poll that delivered the lease; 0 if none did. */
    long deliveredBy;

    /** The {@link PollOptions#processId} of that poll; 0 if it is not known. */
    long processId;

    // Leases that are checked at the same time are distinguished by their number.
    private final long number;
    private OffsetSet open;
    private long checkNanos;

    private Owned(
        LeaseKey lease, Owner owner, OffsetSet open, long number, long nowNanos, long checkNanos) {
      this.lease = lease;
      this.owner = owner;
      this.open = open;
      this.number = number;
      this.sinceNanos = nowNanos;
      this.checkNanos = checkNanos;
    }

    long checkNanos() {
      return checkNanos;
    }

    int messages() {
      return open.size();
    }
  }

  private final int maxLeases;

  /** In the order in which they were added. */
  private final Map<LeaseKey, Owned> leases = new LinkedHashMap<>();

  private final Map<Owner, Set<LeaseKey>> byOwner = new HashMap<>();
  private final Map<String, Set<Owned>> byClient = new HashMap<>();
  private final TreeSet<Owned> byCheck =
      new TreeSet<>(
          Comparator.comparingLong(Owned::checkNanos).thenComparingLong(owned -> owned.number));

  private long added;

  /**
   * @param maxLeases above this number, the oldest are removed
   */
  OwnedLeases(int maxLeases) {
    this.maxLeases = maxLeases;
  }

  /** Adds a lease, or replaces what is known about it. */
  Owned add(LeaseKey lease, Owner owner, OffsetSet open, long nowNanos, long checkNanos) {
    remove(lease);
    var owned = new Owned(lease, owner, open, ++added, nowNanos, checkNanos);
    leases.put(lease, owned);
    byOwner.computeIfAbsent(owner, same -> new LinkedHashSet<>()).add(lease);
    byClient.computeIfAbsent(owner.clientId(), same -> new LinkedHashSet<>()).add(owned);
    byCheck.add(owned);
    if (leases.size() > maxLeases) {
      remove(leases.keySet().iterator().next());
    }
    return owned;
  }

  Optional<Owned> find(LeaseKey lease) {
    return Optional.ofNullable(leases.get(lease));
  }

  /** A view of all leases, the oldest first. */
  Collection<Owned> all() {
    return Collections.unmodifiableCollection(leases.values());
  }

  /** Returns the leases of one owner, the oldest first. */
  List<LeaseKey> of(Owner owner) {
    return List.copyOf(byOwner.getOrDefault(owner, Set.of()));
  }

  /** Returns the leases of one client, the oldest first. */
  List<Owned> ofClient(String clientId) {
    return List.copyOf(byClient.getOrDefault(clientId, Set.of()));
  }

  /** The number of a client's messages in leases that are younger than {@code ageNanos}. */
  int held(String clientId, long nowNanos, long ageNanos) {
    int messages = 0;
    for (Owned owned : byClient.getOrDefault(clientId, Set.of())) {
      messages += nowNanos - owned.sinceNanos < ageNanos ? owned.messages() : 0;
    }
    return messages;
  }

  void remove(LeaseKey lease) {
    Owned removed = leases.remove(lease);
    if (removed != null) {
      byCheck.remove(removed);
      unlist(byOwner, removed.owner, lease);
      unlist(byClient, removed.owner.clientId(), removed);
    }
  }

  private static <K, V> void unlist(Map<K, Set<V>> index, K key, V value) {
    index.computeIfPresent(
        key,
        (same, all) -> {
          all.remove(value);
          return all.isEmpty() ? null : all;
        });
  }

  /**
   * Subtracts messages that were settled, and removes the lease if none is left. They may be
   * missing already: the state has a settlement before the planner hears of it.
   */
  void settled(Owned owned, OffsetSet offsets) {
    owned.open = owned.open.minus(offsets);
    if (owned.open.isEmpty()) {
      remove(owned.lease);
    }
  }

  /** Sets the time of the next check of a known lease. */
  void checkAt(Owned owned, long nanos) {
    byCheck.remove(owned);
    owned.checkNanos = nanos;
    byCheck.add(owned);
  }

  /**
   * Checks the leases that are due.
   *
   * @param check returns when the lease is checked again; empty: the lease is removed
   */
  void check(long nowNanos, Function<Owned, OptionalLong> check) {
    while (!byCheck.isEmpty() && byCheck.first().checkNanos - nowNanos <= 0) {
      Owned due = byCheck.first();
      check
          .apply(due)
          .ifPresentOrElse(againNanos -> checkAt(due, againNanos), () -> remove(due.lease));
    }
  }

  /** Returns when the next lease is due, but at most {@code latestNanos}. */
  long nextCheckNanos(long latestNanos) {
    return byCheck.isEmpty() || byCheck.first().checkNanos - latestNanos > 0
        ? latestNanos
        : byCheck.first().checkNanos;
  }
}
