package io.keelmq.client.admin;

import io.keelmq.client.Inspector;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.client.route.Calls;
import io.keelmq.client.route.ClientCore;
import io.keelmq.common.Activities;
import io.keelmq.v1.Activity;
import io.keelmq.v1.ExplainMessageRequest;
import io.keelmq.v1.Explanation;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FindMessagesResponse;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.GetActivityRequest;
import io.keelmq.v1.HeldMessage;
import io.keelmq.v1.InspectGrpc;
import io.keelmq.v1.MessageEvent;
import io.keelmq.v1.SearchPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Asks the broker groups at once, and joins their answers. Immutable. */
public record SpreadInspector(ClientCore core, Duration timeout) implements Inspector {
  private static final int DEFAULT_MAX = 32;

  /** Each answer may have several MiB. */
  private static final int SEARCHES_AT_ONCE = 4;

  private static final int MAX_FOUND_BYTES = 2 << 20;

  private SpreadQueries queries() {
    return new SpreadQueries(core, timeout);
  }

  @Override
  public Activity activity(boolean withSamples) {
    var request = GetActivityRequest.newBuilder().setWithSamples(withSamples).build();
    List<String> groups = queries().groups();
    var parts = new ArrayList<Activity>();
    var unreachable = new ArrayList<String>();
    queries()
        .start(groups, InspectGrpc.getGetActivityMethod(), Calls.Repeat.QUERY, group -> request)
        .forEach(
            (group, answer) -> {
              try {
                parts.add(core.calls().join(answer, timeout));
              } catch (Unavailable | RequestRejected e) {
                // A leader of an earlier version rejects the call.

                unreachable.add(group);
                if (unreachable.size() == groups.size()) {
                  throw e;
                }
              }
            });
    return Activities.sum(parts).toBuilder().addAllUnreachableGroups(unreachable).build();
  }

  @Override
  public FindMessagesResponse find(FindMessagesRequest request) {
    List<String> groups =
        request.hasQueue()
            ? List.of(groupOf(request.getTopic(), request.getQueue()))
            : List.copyOf(queries().groupsOf(request.getTopic()));
    var all =
        FindMessagesResponse.newBuilder().setPosition(request.getPosition()).setComplete(true);
    for (int from = 0; from < groups.size(); from += SEARCHES_AT_ONCE) {
      if (request.getPending() && all.build().getSerializedSize() > MAX_FOUND_BYTES) {
        return all.setComplete(false).build();
      }
      for (FindMessagesResponse part :
          queries()
              .ask(
                  groups.subList(from, Math.min(groups.size(), from + SEARCHES_AT_ONCE)),
                  InspectGrpc.getFindMessagesMethod(),
                  Calls.Repeat.QUERY,
                  group -> request)
              .values()) {
        all.addAllMessages(part.getMessagesList())
            .mergePosition(part.getPosition())
            .setComplete(all.getComplete() && part.getComplete())
            .setRead(all.getRead() + part.getRead())
            .setRuledOut(all.getRuledOut() + part.getRuledOut());
      }
      if (!request.getPending()) {
        limit(all, request);
      }
    }
    return all.build();
  }

  /** Keeps the oldest messages, and moves the position back to the others. */
  private static void limit(FindMessagesResponse.Builder all, FindMessagesRequest request) {
    int max = request.getMax() == 0 ? DEFAULT_MAX : request.getMax();
    List<FoundMessage> sorted =
        all.getMessagesList().stream()
            .sorted(Comparator.comparingLong(FoundMessage::getStoredMillis))
            .skip(request.getNewest() ? Math.max(0, all.getMessagesCount() - max) : 0)
            .toList();
    all.clearMessages();
    long bytes = 0;
    for (FoundMessage found : sorted) {
      if (all.getMessagesCount() < max && bytes < MAX_FOUND_BYTES) {
        all.addMessages(found);
        bytes += found.getSerializedSize();
      } else {
        SearchPosition.Builder position = all.setComplete(false).getPositionBuilder();
        position.putOffsets(
            found.getQueue(),
            Math.min(found.getOffset(), position.getOffsetsOrThrow(found.getQueue())));
      }
    }
  }

  /** Any group of the topic can refuse an unknown queue. */
  private String groupOf(String topic, int queue) {
    String any = queries().groupsOf(topic).iterator().next();
    return core.routes().topic(topic).flatMap(layout -> layout.groupOf(queue)).orElse(any);
  }

  @Override
  public Explanation explain(FoundMessage message) {
    if (message.hasPending()) {
      return explainPending(message);
    }
    var request =
        ExplainMessageRequest.newBuilder()
            .setTopic(message.getTopic())
            .setQueue(message.getQueue())
            .setOffset(message.getOffset())
            .build();
    return core.calls()
        .join(
            core.calls()
                .call(
                    InspectGrpc.getExplainMessageMethod(),
                    request,
                    Calls.Repeat.QUERY,
                    groupOf(message.getTopic(), message.getQueue()),
                    timeout),
            timeout);
  }

  private static Explanation explainPending(FoundMessage message) {
    HeldMessage held = message.getPending();
    Instant due = Instant.ofEpochMilli(held.getDueMillis());
    String reason =
        held.getHalf()
            ? "Its transaction is undecided. Producers have received %d of %d checks, and the next one is at %s. `keelmq tx resolve %s --topic %s --commit` delivers it."
                .formatted(
                    held.getHeardChecks(),
                    held.getChecks(),
                    due,
                    held.getHeldId(),
                    message.getTopic())
            : "It is delayed until %s.".formatted(due);
    return Explanation.newBuilder()
        .addEvents(
            MessageEvent.newBuilder()
                .setKind(MessageEvent.Kind.STORED)
                .setTimeMillis(message.getStoredMillis()))
        .addNotes(reason)
        .build();
  }
}
