package io.keelmq.broker.simulation.clocks;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.replication.DeadlineTicker;
import io.keelmq.broker.replica.replication.LogClock;
import io.keelmq.broker.replica.replication.TimeKeeper;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.testing.MapTables;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A broker group whose machines have clocks of their own. The state machine and the code that keeps
 * time are real. Raft is one state that all running machines share.
 */
final class ClockedGroup {

  /** A defect that the checks have to find. */
  enum Fault {
    NONE,
    /** Each replica reads only its own clock. */
    OWN_CLOCK,
    /** Every jump counts at once. */
    NO_CONFIRMATION
  }

  private record Proposed(LogCommand command, Consumer<ProposalOutcome> done) {}

  final List<Machine> machines = new ArrayList<>();
  private final MapTables tables = new MapTables();
  final StateView view = new StateView(tables);
  private final BrokerState state = new BrokerState(tables);
  private final World world;
  private final Fault fault;
  private final Deque<Proposed> proposals = new ArrayDeque<>();
  private Optional<Machine> leader = Optional.empty();
  private long index;

  ClockedGroup(World world, int size, Fault fault) {
    this.world = world;
    this.fault = fault;
    for (int i = 1; i <= size; i++) {
      machines.add(new Machine("n" + i));
    }
  }

  List<Machine> running() {
    return machines.stream().filter(Machine::isUp).toList();
  }

  /** Any running machine becomes the leader. What waits at the old one is lost. */
  void elect() {
    elect(world.pick(running()));
  }

  void elect(Machine winner) {
    endTerm();
    world.note(winner.node, "leads");
    winner.keeper.leads();
    winner.clock.lead();
    winner.ticker.leads();
    leader = Optional.of(winner);
  }

  void stopAll() {
    endTerm();
    running().forEach(machine -> machine.host.crash());
  }

  private void endTerm() {
    leader.ifPresent(machine -> machine.clock.follow());
    leader = Optional.empty();
    while (!proposals.isEmpty()) {
      proposals.remove().done().accept(new ProposalOutcome.Unknown("the term has ended"));
    }
  }

  void restore() {
    world.note("operator", "restores the group");
    BrokerState.beginNewCluster(tables, 0, () -> {});
  }

  void propose(LogCommand command, Consumer<ProposalOutcome> done) {
    proposals.add(new Proposed(command, done));
  }

  /** Does what the threads of all machines have to do now. */
  void work() {
    for (Machine machine : running()) {
      if (machine.keeper.isDue()) {
        machine.keeper.tick();
      }
    }
    world.pass(Duration.ofMillis(10), Long.MAX_VALUE);
    Machine leading = leader.orElseThrow();
    leading.ticker.tick();
    while (!proposals.isEmpty() && !leading.keeper.isWaiting()) {
      Proposed next = proposals.remove();
      Outcome outcome = commit(leading, next.command());
      next.done().accept(new ProposalOutcome.Applied(index, outcome.reply()));
      if (fault == Fault.NO_CONFIRMATION && next.command().hasFollowClocks()) {
        commit(leading, TestCommands.confirmTime());
      }
    }
  }

  private Outcome commit(Machine leading, LogCommand command) {
    var entry = new LogEntryInfo(++index, 1, leading.clock.stamp());
    if (command.hasFollowClocks() || command.hasConfirmTime()) {
      world.note(leading.node + " commits at " + entry.timeMillis(), command);
    }
    Outcome outcome = state.apply(entry, Optional.empty(), TestCommands.placed(command, 0));
    state.finish(entry);
    for (Machine machine : running()) {
      machine.clock.observe(entry.timeMillis(), true);
      machine.clock.reach(state.applied().timeMillis());
    }
    leading.ticker.observe(outcome.effects());
    return outcome;
  }

  /** A machine with a clock, and the replica that runs on it. */
  final class Machine implements TimeKeeper.Group {
    private final String node;
    private final InstantSource wall = () -> world.wallClock().plusMillis(this.errorMillis);
    private long errorMillis;
    private boolean reportsClock = true;
    private Host host;
    private LogClock clock;
    private TimeKeeper keeper;
    private DeadlineTicker ticker;

    Machine(String node) {
      this.node = node;
    }

    boolean isUp() {
      return host != null && host.isAlive();
    }

    void setClock(long newErrorMillis) {
      world.note(node, "has a clock that is " + newErrorMillis + " ms ahead");
      errorMillis = newErrorMillis;
    }

    /** Like a version from before the feature level. */
    void hideClock() {
      reportsClock = false;
    }

    long clockMillis() {
      return keeper.clockMillis(wall.millis());
    }

    void start() {
      world.note(node, "starts");
      host = new Host(world, node);
      clock = new LogClock(state.applied().timeMillis(), wall, world::nowNanos);
      keeper =
          new TimeKeeper(
              node,
              this,
              this::read,
              clock,
              view,
              wall,
              world::nowNanos,
              host::next,
              Duration.ofSeconds(1));
      ticker =
          new DeadlineTicker(
              clock,
              world::nowNanos,
              this::leads,
              proposal -> ClockedGroup.this.propose(proposal.command(), proposal.done()));
    }

    private CompletableFuture<OptionalLong> read(Member member) {
      Machine other =
          machines.stream().filter(each -> each.node.equals(member.node())).findAny().orElseThrow();
      var answer = new CompletableFuture<OptionalLong>();
      host.after(
          world.latency(),
          () -> {
            if (other.isUp()) {
              answer.complete(
                  other.reportsClock ? OptionalLong.of(other.wall.millis()) : OptionalLong.empty());
            } else {
              answer.completeExceptionally(new IllegalStateException(other.node + " is down"));
            }
          });
      return answer;
    }

    @Override
    public List<Member> voters() {
      return (fault == Fault.OWN_CLOCK ? List.of(this) : machines)
          .stream().map(machine -> new Member(machine.node, "", 1, "")).toList();
    }

    @Override
    public boolean leads() {
      return leader.equals(Optional.of(this));
    }

    @Override
    public boolean hasCaughtUp() {
      return leader.isPresent();
    }

    @Override
    public void propose(LogCommand command, Consumer<ProposalOutcome> done) {
      proposals.addFirst(new Proposed(command, done));
    }

    @Override
    public void resume() {
      world.note(node, "lets proposals continue");
    }
  }
}
