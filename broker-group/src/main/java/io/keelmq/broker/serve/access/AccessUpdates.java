package io.keelmq.broker.serve.access;

import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.edge.guard.AccessWatch;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the users and quotas of this broker current. They come from its replica of the first group,
 * and from other brokers, because that replica may lag or not exist. The newest list counts. It
 * also loads new certificates.
 *
 * <p>Thread-safe. One thread handles the lists, and another one the slower work.
 */
public final class AccessUpdates implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AccessUpdates.class);
  private static final int RELOAD_ROUNDS = 5;
  private static final long CONFIRM_MILLIS = 5_000;

  private final EdgeSecurity security;
  private final BrokerGroups groups;
  private final KnownRoutes routes;
  private final String ownAddress;
  private final Timing timing;
  private final AccessWatch others;
  private final StorageUse storage;
  private final ScheduledExecutorService lists;
  private final ScheduledExecutorService background;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicBoolean confirming = new AtomicBoolean();

  /**
   * Whether the replica has been current. Before that, it may have users that were deleted long
   * ago.
   */
  private volatile boolean confirmed;

  /**
   * @param ownAddress of this broker's client port
   */
  public AccessUpdates(
      EdgeSecurity security,
      BrokerGroups groups,
      KnownRoutes routes,
      String ownAddress,
      Timing timing) {
    this.timing = timing;
    this.security = security;
    this.groups = groups;
    this.routes = routes;
    this.ownAddress = ownAddress;
    this.lists = security.scheduler().timer("access");
    this.background = security.scheduler().timer("access-background");
    this.others =
        new AccessWatch(
            security.memberCalls(), security.accounts()::accept, security.scheduler()::nanoTime);
    this.storage = new StorageUse(security.quotas(), security.accounts());
  }

  public void start() {
    security.accounts().onChange(this::applyQuotas);
    routes.onChange(this::updateSoon);
    updateSoon();
    Scheduler scheduler = security.scheduler();
    scheduler.repeat(lists, timing.round(), () -> attempt(this::update));
    scheduler.repeat(background, timing.round(), () -> attempt(this::measureStorage));
    scheduler.repeat(
        background, timing.rounds(RELOAD_ROUNDS), () -> attempt(security.certificates()::reload));
  }

  /** Takes the effects of any replica on this broker. Does not block. */
  public void applied(List<Effect> effects) {
    boolean changed = effects.isEmpty();
    for (Effect effect : effects) {
      changed |= effect instanceof Effect.AccessChanged || effect instanceof Effect.StateReplaced;
    }
    if (changed) {
      updateSoon();
    }
  }

  private synchronized void applyQuotas() {
    security.quotas().replace(security.accounts().list().getQuotasList());
  }

  private void updateSoon() {
    if (!scheduled.getAndSet(true)) {
      try {
        lists.execute(() -> {
          scheduled.set(false);
          attempt(this::update);
        });
      } catch (RejectedExecutionException e) {
        LOG.debug("the broker stops", e);
      }
    }
  }

  private void update() {
    others.follow(
        routes.table().brokersFrom(groups.first()).stream()
            .filter(address -> !address.equals(ownAddress))
            .toList());
    if (groups.hosted().contains(groups.first())) {
      groups.context(groups.first()).ifPresent(first -> readFrom(first.replica()));
    }
  }

  private void readFrom(Replica replica) {
    String clusterId = groups.clusterId().orElse("");
    if (!confirmed) {
      confirm(replica);
    } else if (!clusterId.isEmpty()
        && security.accounts().isNews(clusterId, replica.state().accessVersion())) {
      security
          .accounts()
          .accept(StoredAccess.all(replica.state()).toBuilder().setClusterId(clusterId).build());
    }
  }

  private void confirm(Replica replica) {
    if (!confirming.getAndSet(true)) {
      replica.readPoint(
          CONFIRM_MILLIS,
          point -> {
            confirmed |= !(point instanceof ReadPoint.NotReached);
            confirming.set(false);
            if (confirmed) {
              updateSoon();
            }
          });
    }
  }

  private void measureStorage() {
    var replicas = new HashMap<String, Replica>();
    groups
        .hosted()
        .forEach(
            name -> groups.context(name).ifPresent(group -> replicas.put(name, group.replica())));
    storage.measure(replicas);
  }

  /** A thread's root. A replica can close at any time. */
  private void attempt(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      if (!lists.isShutdown()) {
        LOG.warn("users, quotas or certificates were not updated: {}", e.toString());
      }
    }
  }

  @Override
  public void close() {
    lists.shutdownNow();
    background.shutdownNow();
    others.close();
  }
}
