package io.keelmq.client.cli.messages;

import io.keelmq.client.MessagesTrimmed;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.FailureMessages;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Reports the failures of a poll after which {@code keelmq read} continues. For one thread. */
final class ReadInterruptions {

  private final boolean follow;
  private final BiConsumer<String, String> report;
  private boolean reportedUnavailable;

  /**
   * @param report takes a line and its code
   */
  ReadInterruptions(boolean follow, BiConsumer<String, String> report) {
    this.follow = follow;
    this.report = report;
  }

  /** Returns the messages of the poll, or none after such a failure. */
  List<ReadMessage> survive(Supplier<List<ReadMessage>> poll) {
    try {
      List<ReadMessage> messages = poll.get();
      reportedUnavailable &= messages.isEmpty();
      return messages;
    } catch (MessagesTrimmed e) {
      report.accept(FailureMessages.oneLine(e.getMessage()), e.code().name());
    } catch (Unavailable e) {
      if (!follow) {
        throw e;
      }
      if (!reportedUnavailable) {
        reportedUnavailable = true;
        report.accept(
            FailureMessages.oneLine(e.getMessage()) + ": waiting for the cluster to come back",
            e.code().name());
      }
    }
    return List.of();
  }
}
