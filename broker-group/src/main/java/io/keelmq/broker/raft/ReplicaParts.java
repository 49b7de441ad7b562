package io.keelmq.broker.raft;

import io.keelmq.broker.replication.AckPolicy;
import io.keelmq.broker.replication.AppliedTerms;
import io.keelmq.broker.replication.ApplyLoop;
import io.keelmq.broker.replication.CommittedLog;
import io.keelmq.broker.replication.LogClock;
import io.keelmq.broker.replication.Replies;
import io.keelmq.broker.state.StateView;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;

/** What a replica has whether or not Raft runs, and shares with its {@link RaftMember}. */
record ReplicaParts(
    StateView view,
    LogClock clock,
    Replies replies,
    AppliedTerms terms,
    CommittedLog messages,
    ScheduledExecutorService timer,
    AckPolicy acks,
    ApplyLoop.Restorer restorer,
    Consumer<Throwable> onFatal) {}
