package io.keelmq.broker.console;

import io.keelmq.broker.model.Names;
import io.keelmq.client.Admin;
import io.keelmq.client.DeadLetterCopies;
import io.keelmq.client.KeelClient;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.StartAt;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.Message;
import io.keelmq.v1.MessageSource;
import io.keelmq.v1.SearchPosition;
import io.keelmq.v1.Topic;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The calls of the console that change the cluster. They block. */
record ConsoleChanges(Supplier<KeelClient> client, InstantSource wall) {
  private static final String CLIENT_ID = "keelmq-console";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  Map<String, Consumer<Arguments>> byName() {
    return Map.ofEntries(
        Map.entry(
            "create-topic",
            given -> admin().createTopic(given.read("settings", Topic.newBuilder()).build())),
        Map.entry("alter-topic", this::alterTopic),
        Map.entry("delete-topic", given -> admin().deleteTopic(given.text("topic"))),
        Map.entry(
            "create-group",
            given ->
                admin()
                    .createConsumerGroup(
                        given.read("settings", ConsumerGroup.newBuilder()).build())),
        Map.entry(
            "alter-group",
            given ->
                admin()
                    .alterConsumerGroup(
                        given.read("settings", AlterConsumerGroupRequest.newBuilder()).build())),
        Map.entry("delete-group", given -> admin().deleteConsumerGroup(given.text("group"))),
        Map.entry(
            "change-access",
            given -> admin().changeAccess(given.read("change", ChangeAccessRequest.newBuilder()))),
        Map.entry("reset", this::reset),
        Map.entry(
            "send",
            given -> send(given.text("topic"), given.read("message", Message.newBuilder()))),
        Map.entry("send-again", this::sendAgain),
        Map.entry(
            "commit",
            given -> client.get().heldMessages().commitSync(given.text("topic"), given.text("id"))),
        Map.entry(
            "rollback",
            given ->
                client.get().heldMessages().rollbackSync(given.text("topic"), given.text("id"))),
        Map.entry(
            "recall",
            given -> client.get().heldMessages().recallSync(given.text("topic"), given.text("id"))),
        Map.entry(
            "transfer",
            given -> admin().transferLeadership(given.text("group"), given.text("node"))));
  }

  private Admin admin() {
    return client.get().admin().withTimeout(TIMEOUT);
  }

  private void alterTopic(Arguments given) {
    AlterTopicRequest.Builder change = given.read("settings", AlterTopicRequest.newBuilder());
    admin()
        .alterTopic(
            change.getTopic(),
            change.hasQueues() ? OptionalInt.of(change.getQueues()) : OptionalInt.empty(),
            change.hasRetentionMillis()
                ? Optional.of(Duration.ofMillis(change.getRetentionMillis()))
                : Optional.empty(),
            change.hasRetentionBytes()
                ? OptionalLong.of(change.getRetentionBytes())
                : OptionalLong.empty());
  }

  /** Takes the offsets that the preview has shown. */
  private void reset(Arguments given) {
    var targets = new TreeMap<Integer, StartAt>();
    given
        .read("position", SearchPosition.newBuilder())
        .getOffsetsMap()
        .forEach((queue, offset) -> targets.put(queue, StartAt.offset(offset)));
    admin().seek(given.text("group"), given.text("topic"), targets);
  }

  /** The page chooses the id, so that a second click after an error makes no copy. */
  private void send(String topic, Message.Builder message) {
    admin()
        .sendOnce(
            CLIENT_ID, topic, OptionalInt.empty(), message.setBornTimeMillis(wall.millis()).build())
        .join();
  }

  private void sendAgain(Arguments given) {
    MessageSource.Builder place = given.read("place", MessageSource.newBuilder());
    FoundMessage found =
        client
            .get()
            .inspector()
            .get(new MessagePlace(place.getTopic(), place.getQueue(), place.getOffset()))
            .orElseThrow(() -> new HttpRefusal(404, "The message is not retained."));
    if (!found.hasSource()) {
      send(
          found.getTopic(),
          found.getMessage().toBuilder()
              .setMessageId(given.text("id"))
              .clearDueMillis()
              .putProperties(DeadLetterCopies.ORIGINAL_ID, found.getMessage().getMessageId()));
    } else if (found.getSource().getTopic().isEmpty()) {
      throw new HttpRefusal(
          409, "Its topic was deleted. `keelmq dlq resend` can send it to another one.");
    } else {
      Message copy =
          new DeadLetterCopies(found.getTopic().substring(Names.DEAD_LETTERS.length()))
              .of(ReadMessage.of(found));
      admin()
          .sendOnce(
              DeadLetterCopies.CLIENT_ID,
              found.getSource().getTopic(),
              OptionalInt.of(found.getSource().getQueue()),
              copy)
          .join();
    }
  }
}
