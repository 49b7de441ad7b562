package io.keelmq.client.bulk;

import io.keelmq.client.DeadLetterCopies;
import io.keelmq.client.MessagePlace;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Receipt;
import io.keelmq.client.RequestRejected;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a copy of a consumer group's dead letter to a topic. Immutable.
 *
 * @param to empty: the original topic of each dead letter
 */
public record Resending(String group, Optional<String> to, Sender sender)
    implements BulkRun.Action {

  /** As {@link io.keelmq.client.Admin#sendOnce} with {@link DeadLetterCopies#CLIENT_ID}. */
  @FunctionalInterface
  public interface Sender {
    CompletableFuture<Receipt> send(String topic, OptionalInt queue, Message message);
  }

  @Override
  public CompletableFuture<BulkRun.Outcome> apply(ReadMessage dead) {
    Optional<MessagePlace> source = dead.source();
    String topic = to.or(() -> source.map(MessagePlace::topic)).orElse("");
    if (topic.isEmpty()) {
      throw new RequestRejected(
          Code.PRECONDITION_FAILED,
          "its original topic is unknown or was deleted: choose another topic"
              + " (`keelmq dlq resend --to TOPIC`)");
    }
    // Uses the original queue, so that messages of one key stay together.
    OptionalInt queue =
        to.isEmpty() ? OptionalInt.of(source.orElseThrow().queue()) : OptionalInt.empty();
    return sender
        .send(topic, queue, new DeadLetterCopies(group).of(dead))
        .thenApply(
            receipt -> receipt.duplicate() ? BulkRun.Outcome.DUPLICATE : BulkRun.Outcome.DONE);
  }
}
