package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.RequestCode;
import io.keelmq.rocketmq.NameScope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Moves connected consumers when their group is reset, by whichever tool. A push consumer gets a
 * request, drops its queues and takes them again. Other consumers ignore that request, and get the
 * offset as the answer to a pull. Runs on the loops of the connections.
 */
final class Resets {

  /** A reset reaches the broker groups of a topic one by one, and each request stops a client. */
  private static final long GATHER_MILLIS = 300;

  /** Clients pause for 10 s. One that pulls at its old offset after this has missed the request. */
  private static final Duration OBEYS_WITHIN = Duration.ofSeconds(15);

  private final RemotingContext context;
  private final QueueLookup queues;
  private final ClientDirectory members;

  /** The offset to which a group was reset in a queue, and the epochs that began with it. */
  record Reset(QueueSession session, Map<Integer, Long> epochs, long offset) {}

  Resets(RemotingContext context, QueueLookup queues, ClientDirectory members) {
    this.context = context;
    this.queues = queues;
    this.members = members;
  }

  CompletableFuture<Optional<Reset>> find(Connection connection, QueueSession session) {
    return queues
        .position(session.at)
        .thenApplyAsync(
            position ->
                session.resetIn(position).stream()
                    .mapToObj(offset -> new Reset(session, position.epochs(), offset))
                    .findFirst(),
            connection.loop());
  }

  /** Whether the client is expected to take the queue again by itself. */
  boolean takesAgain(Connection connection, Reset reset) {
    QueueSession session = reset.session();
    return isPush(connection, session.at)
        && !session.isConflicted()
        && !session.wasNotifiedBefore(
            reset.epochs(), context.port().now() - OBEYS_WITHIN.toNanos());
  }

  /** Sends a push consumer the resets of a topic that it does not know yet. */
  void notifyClient(Connection connection, NameScope scope, ConsumedQueue at) {

    Sessions sessions = Sessions.of(connection);
    var topic = new ConsumedQueue(at.group(), at.topic(), 0);
    if (isPush(connection, at) && sessions.resets.add(topic)) {
      var unused =
          connection
              .loop()
              .schedule(
                  () -> gather(connection, scope, sessions, topic),
                  GATHER_MILLIS,
                  TimeUnit.MILLISECONDS);
    }
  }

  private void gather(
      Connection connection, NameScope scope, Sessions sessions, ConsumedQueue topic) {

    // A queue whose broker group does not answer is found again by a later pull or commit.
    List<CompletableFuture<Optional<Reset>>> found =
        sessions.ofGroup(topic.group()).stream()
            .filter(session -> session.at.topic().equals(topic.topic()) && !session.isConflicted())
            .map(session -> find(connection, session).exceptionally(failure -> Optional.empty()))
            .toList();
    var unused =
        CompletableFuture.allOf(found.toArray(CompletableFuture<?>[]::new))
            .thenRunAsync(
                () -> {
                  sessions.resets.remove(topic);
                  send(
                      connection,
                      scope,
                      topic,
                      found.stream().flatMap(it -> it.join().stream()).toList());
                },
                connection.loop());
  }

  private void send(
      Connection connection, NameScope scope, ConsumedQueue topic, List<Reset> resets) {
    String clientTopic = scope.clientTopic(topic.topic());
    var offsets = new TreeMap<MessageQueue, Long>();
    for (Reset reset : resets) {
      QueueSession session = reset.session();
      if (session.differsFrom(reset.epochs())
          && session.notifies(reset.epochs(), context.port().now())) {
        offsets.put(
            new MessageQueue(clientTopic, BrokerNames.FIRST, session.at.queue()), reset.offset());
      }
    }
    if (!offsets.isEmpty()) {
      connection.sendOneway(
          RequestCode.OFFSETS_RESET,
          Map.of(
              "topic",
              clientTopic,
              "group",
              scope.clientGroup(topic.group()),
              "timestamp",
              Long.toString(context.wall().millis()),
              "isForce",
              "true"),
          new RemotingJson().put("offsetTable", offsets).bytes());
    }
  }

  private boolean isPush(Connection connection, ConsumedQueue at) {
    return members.member(connection, at.group()).filter(Member::isPush).isPresent();
  }
}
