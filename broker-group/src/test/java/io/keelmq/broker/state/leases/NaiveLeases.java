package io.keelmq.broker.state.leases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.leases.NaiveMessage.State;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A model of the outstanding messages of one consumer group in one queue, message by message. It
 * implements the rules again without batches, rows or indexes. Two things cannot be predicted: the
 * ids of leases that are created as a side effect, and how many messages of a message group become
 * available together. The model takes these from the rows and checks them.
 */
final class NaiveLeases {

  final boolean fifo;
  final int maxAttempts;
  int generation;
  long next;
  final TreeMap<Long, NaiveMessage> out = new TreeMap<>();

  /** How often each offset was dead-lettered. */
  final Map<Long, Integer> dead = new HashMap<>();

  /** Message groups whose batch was used up by the last command. */
  final Set<Long> freed = new TreeSet<>();

  NaiveLeases(boolean fifo, int maxAttempts, long next) {
    this.fifo = fifo;
    this.maxAttempts = maxAttempts;
    this.next = next;
  }

  void seek(long offset) {
    generation++;
    next = offset;
    out.clear();
  }

  /** Checks a grant's reply; {@code first} is the queue's oldest retained offset. */
  void grant(LogCommand command, Reply.Leased reply, long first, long nowMillis) {
    var expected = new ArrayList<Reply.Lease>();
    if (command.getGrantLeases().getGeneration() == generation) {
      long gapLeft = Limits.MAX_GRANT_SPAN;
      for (int i = 0; i < command.getGrantLeases().getGrantsCount(); i++) {
        if (Commands.isFromCursor(command.getGrantLeases().getGrants(i))) {
          gapLeft -= fromCursor(command.getGrantLeases().getGrants(i), i, first, gapLeft, expected);
        } else {
          fromReady(command.getGrantLeases().getGrants(i), i, first, expected);
        }
      }
    }
    assertEquals(expected.size(), reply.leases().size(), expected + " and " + reply);
    for (int i = 0; i < expected.size(); i++) {
      Reply.Lease lease = reply.leases().get(i);
      long deadline = nowMillis + command.getGrantLeases().getInvisibleMillis();
      assertEquals(
          new Reply.Lease(
              lease.id(),
              expected.get(i).grant(),
              expected.get(i).offsets(),
              expected.get(i).attempt(),
              deadline),
          lease);
      lease.offsets().forEach(offset -> leased(offset, lease, deadline));
      assertInOrder(lease);
    }
  }

  private void leased(long offset, Reply.Lease lease, long deadline) {
    NaiveMessage message = out.get(offset);
    assertEquals(Optional.empty(), message.lease, "offset " + offset + " is leased twice");
    message.lease = Optional.of(lease.id());
    message.atClient = true;
    message.deadlineMillis = deadline;
  }

  /** In a FIFO group, no message is delivered before an earlier one of its message group. */
  private void assertInOrder(Reply.Lease lease) {
    lease
        .offsets()
        .forEach(offset -> {
          long hash = out.get(offset).hash;
          if (hash != 0) {
            out.headMap(offset)
                .forEach((earlier, message) ->
                    assertTrue(
                        message.hash != hash
                            || message.state == State.EXHAUSTED
                            || lease.offsets().contains(earlier),
                        offset + " is delivered before " + earlier));
          }
        });
  }

  private long fromCursor(
      GrantLeases.Grant grant, int number, long first, long gapMost, List<Reply.Lease> expected) {
    long retained = Math.max(next, first);
    long gap = Math.max(0, grant.getFromOffset() - retained);
    if (grant.getToOffset() <= next || gap > (fifo ? 0 : gapMost)) {
      return 0;
    }
    for (long offset = retained; offset < grant.getFromOffset(); offset++) {
      out.put(offset, new NaiveMessage(State.READY, 0, 0));
    }
    var free = new TreeSet<Long>();
    for (long offset = Math.max(retained, grant.getFromOffset());
        offset < grant.getToOffset();
        offset++) {
      free.add(offset);
    }
    next = grant.getToOffset();
    for (Candidates candidates : grant.getCandidatesList()) {
      long hash = fifo ? candidates.getMessageGroupHash() : 0;
      boolean held = hash != 0 && isHeld(hash, first);
      var taken = new OffsetSet.Builder();
      OffsetSet.of(candidates.getOffsets())
          .forEach(offset -> {
            if (free.remove(offset)) {
              out.put(
                  offset,
                  new NaiveMessage(held ? State.BLOCKED : State.LEASED, held ? 0 : 1, hash));
              taken.add(offset, offset + 1);
            }
          });
      if (!held && !taken.build().isEmpty()) {
        expected.add(new Reply.Lease(new LeaseId(0, 0), number, taken.build(), 1, 0));
      }
    }
    return gap;
  }

  private boolean isHeld(long hash, long first) {
    boolean held = false;
    for (long offset : List.copyOf(out.keySet())) {
      NaiveMessage message = out.get(offset);
      if (message.hash == hash && message.state != State.EXHAUSTED) {
        // Blocked messages that retention deleted are removed with the batch that they waited for.
        held |= offset >= first || message.state != State.BLOCKED || !freed.contains(hash);
      }
    }
    if (!held) {
      freed.remove(hash);
      out.values().removeIf(message -> message.hash == hash);
    }
    return held;
  }

  private void fromReady(
      GrantLeases.Grant grant, int number, long first, List<Reply.Lease> expected) {
    var batch = new TreeMap<Long, NaiveMessage>();
    named(LeaseId.of(grant.getReady()))
        .forEach((offset, message) -> {
          if (message.state == State.READY) {
            batch.put(offset, message);
          }
        });
    long hash = batch.isEmpty() ? 0 : batch.firstEntry().getValue().hash;
    if (batch.isEmpty()) {
      return;
    }
    for (long offset : List.copyOf(batch.keySet())) {
      if (offset < first || OffsetSet.of(grant.getDone()).contains(offset)) {
        batch.remove(offset);
        out.remove(offset);
      }
    }
    if (batch.isEmpty()) {
      free(hash);
      return;
    }
    if (hash == 0) {
      for (Candidates candidates : grant.getCandidatesList()) {
        if (!fifo || candidates.getMessageGroupHash() == 0) {
          var taken = new OffsetSet.Builder();
          OffsetSet.of(candidates.getOffsets())
              .forEach(offset -> {
                if (batch.containsKey(offset)) {
                  taken.add(offset, offset + 1);
                }
              });
          lease(taken.build(), number, batch, expected);
        }
      }
      return;
    }
    var taken = new OffsetSet.Builder();
    int count = 0;
    for (long offset : batch.keySet()) {
      boolean wanted =
          grant.getCandidatesList().stream()
              .anyMatch(one ->
                  one.getMessageGroupHash() == hash
                      && OffsetSet.of(one.getOffsets()).contains(offset));
      if (!wanted) {
        break;
      }
      taken.add(offset, offset + 1);
      count++;
    }
    if (count > 0) {
      lease(taken.build(), number, batch, expected);
      batch.values().forEach(message -> block(message, message.attempt));
    }
  }

  private static void lease(
      OffsetSet offsets, int number, Map<Long, NaiveMessage> batch, List<Reply.Lease> expected) {
    if (offsets.isEmpty()) {
      return;
    }
    int attempt = batch.get(offsets.first()).attempt + 1;
    offsets.forEach(offset -> {
      NaiveMessage message = batch.remove(offset);
      message.state = State.LEASED;
      message.attempt = attempt;
      message.lease = Optional.empty();
    });
    expected.add(new Reply.Lease(new LeaseId(0, 0), number, offsets, attempt, 0));
  }

  /** Checks the reply to a settlement. */
  void settle(
      SettleLeases.Settlement settlement,
      Reply.SettledPart reply,
      boolean current,
      long nowMillis) {
    NavigableMap<Long, NaiveMessage> batch =
        current ? named(LeaseId.of(settlement.getLease())) : new TreeMap<>();
    var chosen = new TreeMap<>(batch);
    if (!OffsetSet.of(settlement.getOffsets()).isEmpty()) {
      chosen.keySet().removeIf(offset -> !OffsetSet.of(settlement.getOffsets()).contains(offset));
    }
    if (chosen.isEmpty()
        || chosen.firstEntry().getValue().attempt == 0
        || (settlement.getKind() == SettleLeases.Kind.EXTEND
            && !chosen.firstEntry().getValue().atClient)
        || (settlement.getKind() == SettleLeases.Kind.DISOWN
            && (!chosen.firstEntry().getValue().atClient
                || chosen.firstEntry().getValue().state == State.READY))
        || (chosen.firstEntry().getValue().state == State.EXHAUSTED
            && settlement.getKind() != SettleLeases.Kind.ACK)) {
      assertEquals(0, reply.messages());
      return;
    }
    if (settlement.getKind() == SettleLeases.Kind.DISOWN) {
      disown(batch, reply, nowMillis + settlement.getMillis());
      return;
    }
    assertEquals(chosen.size(), reply.messages(), settlement + " of " + batch.keySet());
    long hash = chosen.firstEntry().getValue().hash;
    switch (settlement.getKind()) {
      case ACK -> remove(chosen, batch, hash);
      case NACK -> {
        boolean renamed = hash != 0 && chosen.firstKey().equals(batch.firstKey());
        nack(batch, chosen, settlement.getMillis(), nowMillis);
        if (renamed) {
          batch.values().forEach(message -> message.lease = Optional.empty());
        }
      }
      case RELEASE -> {
        long from = chosen.firstKey();
        boolean lowest = from == batch.firstKey();
        var released = hash == 0 ? chosen : batch.tailMap(from);
        released
            .values()
            .forEach(message -> {
              if (hash == 0 || lowest) {
                message.attempt--;
                message.atClient = false;
                ready(message);
                message.lease = Optional.empty();
              } else {
                block(message, message.attempt - 1);
              }
            });
      }
      case DEAD_LETTER -> doom(chosen, batch, hash);
      case DISOWN -> throw new AssertionError("judged above");
      case KIND_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError("no entry has this kind");
      case SUSPEND -> throw new AssertionError("LiteModelTest has this kind");
      case ABANDON, CRASH -> throw new AssertionError("UnansweredTest has this kind");
      case EXTEND -> {
        var extended = hash == 0 ? chosen : batch;
        long asked = nowMillis + settlement.getMillis();
        boolean partOfGroup = hash != 0 && chosen.size() < batch.size();
        long before = partOfGroup ? batch.firstEntry().getValue().deadlineMillis : 0;
        assertEquals(Math.max(asked, before), reply.deadlineMillis());
        assertTrue(
            extended.size() < batch.size()
                || reply.lease().equals(Optional.of(LeaseId.of(settlement.getLease()))),
            "a whole lease keeps its name");
        extended
            .values()
            .forEach(message -> {
              message.state = State.LEASED;
              message.deadlineMillis = reply.deadlineMillis();
              message.lease = reply.lease();
            });
      }
    }
  }

  private static void disown(
      NavigableMap<Long, NaiveMessage> batch, Reply.SettledPart reply, long latestMillis) {
    long before = batch.firstEntry().getValue().deadlineMillis;
    assertEquals(batch.size(), reply.messages());
    assertEquals(Math.min(before, latestMillis), reply.deadlineMillis());
    batch
        .values()
        .forEach(message -> {
          message.atClient = false;
          message.deadlineMillis = reply.deadlineMillis();
        });
  }

  /** Expires the leases that are due. */
  void expire(long nowMillis) {
    var expired = new TreeMap<String, LeaseId>();
    out.values().stream()
        .filter(message -> message.state == State.LEASED && message.deadlineMillis <= nowMillis)
        .forEach(message -> expired.put(message.lease.get().toString(), message.lease.get()));
    for (LeaseId id : expired.values()) {
      NavigableMap<Long, NaiveMessage> batch = named(id);
      NaiveMessage first = batch.firstEntry().getValue();
      boolean ordered = first.hash != 0;
      boolean atClient = first.atClient;
      nack(
          batch,
          ordered ? new TreeMap<>(batch.headMap(batch.firstKey(), true)) : batch,
          0,
          nowMillis);
      // The client that had the lease may still settle it late.
      batch.values().stream()
          .filter(message -> message.state == State.READY)
          .forEach(message -> message.atClient = atClient);
    }
  }

  private void nack(
      NavigableMap<Long, NaiveMessage> batch,
      NavigableMap<Long, NaiveMessage> chosen,
      long millis,
      long nowMillis) {
    NaiveMessage first = chosen.firstEntry().getValue();
    boolean last = first.attempt >= maxAttempts;
    if (first.hash == 0) {
      if (last) {
        doom(new TreeMap<>(chosen), batch, 0);
      } else {
        boolean apart = chosen.size() < batch.size();
        chosen.values().forEach(message -> giveBack(message, millis, nowMillis, apart));
      }
      return;
    }
    long hash = first.hash;
    long offset = chosen.firstKey();
    boolean lowest = offset == batch.firstKey();
    batch.tailMap(offset, false).values().forEach(message -> block(message, message.attempt - 1));
    if (last) {
      first.state = State.EXHAUSTED;
      first.hash = 0;
      first.lease = Optional.empty();
      if (lowest) {
        free(hash);
      }
    } else if (lowest) {
      giveBack(first, millis, nowMillis, false);
    } else {
      block(first, first.attempt);
    }
  }

  private static void giveBack(NaiveMessage message, long millis, long nowMillis, boolean apart) {
    message.atClient = false;
    if (millis == 0) {
      ready(message);
    } else {
      message.state = State.LEASED;
      message.deadlineMillis = nowMillis + millis;
    }
    if (apart) {
      message.lease = Optional.empty();
    }
  }

  static void ready(NaiveMessage message) {
    message.state = State.READY;
    message.deadlineMillis = 0;
  }

  private static void block(NaiveMessage message, int attempt) {
    message.state = State.BLOCKED;
    message.atClient = false;
    message.attempt = attempt;
    message.lease = Optional.empty();
  }

  private void doom(Map<Long, NaiveMessage> chosen, Map<Long, NaiveMessage> batch, long hash) {
    boolean usedUp = chosen.size() == batch.size();
    chosen
        .values()
        .forEach(message -> {
          message.state = State.EXHAUSTED;
          message.hash = 0;
          message.lease = Optional.empty();
        });
    if (usedUp) {
      free(hash);
    }
  }

  private void remove(Map<Long, NaiveMessage> chosen, Map<Long, NaiveMessage> batch, long hash) {
    chosen.keySet().forEach(out::remove);
    if (chosen.size() == batch.size()) {
      free(hash);
    }
  }

  private void free(long hash) {
    if (hash != 0) {
      freed.add(hash);
    }
  }

  private NavigableMap<Long, NaiveMessage> named(LeaseId id) {
    var batch = new TreeMap<Long, NaiveMessage>();
    out.forEach((offset, message) -> {
      if (message.lease.equals(Optional.of(id))) {
        batch.put(offset, message);
      }
    });
    return batch;
  }
}
