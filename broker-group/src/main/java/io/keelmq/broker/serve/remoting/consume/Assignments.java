package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.ConsumeModes;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.MessageQueue;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Divides a topic's queues for consumers that ask the broker to. They pull their share, so they can
 * be in one group with consumers that divide the queues themselves. In a group with leases, each
 * pops all queues. Thread-safe.
 */
record Assignments(QueueLookup queues, ClientDirectory members, ConsumeModes modes) {

  private static final int ALL_QUEUES = -1;

  /**
   * The client keeps what it has, and asks again. After an error, some versions divide the queues
   * themselves for the rest of their life, and would never pop.
   */
  private static final Answer UNDECIDED = Answer.OK.withBody(new RemotingJson().bytes());

  CompletionStage<Answer> assign(Request request) {
    RemotingJson body = RemotingJson.parse(request.body());
    String clientTopic = body.text("topic");
    String topic = ConsumedQueue.checkTopic(request.scope().topic(clientTopic));
    String group = ConsumedQueue.checkGroup(request.scope().group(body.text("consumerGroup")));
    String clientId = body.text("clientId");
    CompletableFuture<?> known = queues.known(topic);
    if (body.findText("messageModel").filter("BROADCASTING"::equals).isPresent()) {
      return known.thenApply(exists -> answer(clientTopic, "PULL", queues.readable(topic)));
    }
    return known
        .thenCompose(exists -> mode(request, group, topic))
        .thenCompose(pops -> {
          if (pops.isEmpty()) {
            return CompletableFuture.completedFuture(UNDECIDED);
          }
          if (pops.get()) {
            // Retries come with the pops of their own topics.
            List<Integer> all = QueueLookup.isRetries(topic) ? List.of() : List.of(ALL_QUEUES);
            return CompletableFuture.completedFuture(answer(clientTopic, "POP", all));
          }
          return subscribers(group, topic)
              .thenApply(all -> share(queues.readable(topic), all, clientId))
              .thenApply(share -> answer(clientTopic, "PULL", share));
        });
  }

  /** Whether the group pops; empty if that cannot be found out now. */
  private CompletableFuture<Optional<Boolean>> mode(Request request, String group, String topic) {
    return modes
        .pops(group)
        .thenApply(Optional::of)
        .exceptionally(failure -> {
          request
              .permit()
              .ignored(Cause.NOT_SERVED, topic, group, RemotingErrors.of(failure).getMessage());
          return Optional.empty();
        });
  }

  private CompletableFuture<List<String>> subscribers(String group, String topic) {
    return members
        .consumers(group)
        .thenApply(all ->
            all.stream()
                .filter(member -> member.subscriptions().containsKey(topic))
                .map(member -> member.client().id())
                .toList());
  }

  /** The clients' default strategy: consecutive queues, and one more for the first clients. */
  static List<Integer> share(List<Integer> queues, List<String> clients, String clientId) {
    int position = clients.indexOf(clientId);
    if (position < 0) {
      // After an error the client keeps the queues that it has.
      throw new RemotingException(
          ResponseCode.SYSTEM_ERROR,
          "client %.255s has sent no heartbeat for this group and topic".formatted(clientId));
    }
    int each = queues.size() / clients.size();
    int rest = queues.size() % clients.size();
    int from = position * each + Math.min(position, rest);
    return queues.subList(from, from + each + (position < rest ? 1 : 0));
  }

  private static Answer answer(String topic, String mode, List<Integer> share) {
    List<RemotingJson> assignments =
        share.stream()
            .map(queue -> new MessageQueue(topic, BrokerNames.FIRST, queue))
            .map(queue -> new RemotingJson().put("messageQueue", queue).put("mode", mode))
            .toList();
    return Answer.OK.withBody(
        new RemotingJson().put("messageQueueAssignments", assignments).bytes());
  }
}
