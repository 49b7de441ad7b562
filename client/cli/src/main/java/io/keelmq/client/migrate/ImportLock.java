package io.keelmq.client.migrate;

import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.migrate.copy.Journal;
import io.keelmq.client.migrate.source.ImportReport;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroup;
import java.io.IOException;
import java.util.Optional;

/**
 * Keeps a second import away from a topic, where both would store the same messages. For one
 * thread.
 *
 * <p>An import joins a consumer group that exists for this purpose, and then lists the members. Of
 * two imports, at least one sees the other. The broker removes the member of an import that has
 * crashed, so nothing has to be unlocked. An import with a journal locks the topic of the journal,
 * which stands for all topics.
 */
final class ImportLock implements AutoCloseable {
  /** Leaves room for the rest of the group's name, which every broker accepts up to 120 bytes. */
  private static final int MAX_TOPIC_PART = 90;

  private static final String PREFIX = "keelmq-import-";

  private final KeelClient client;
  private final String topic;
  private final String group;
  private final ImportReport report;
  private Optional<Consumer> member = Optional.empty();
  private boolean taken;

  ImportLock(KeelClient client, String topic, ImportReport report) {
    this.client = client;
    this.topic = topic;
    this.report = report;
    group =
        PREFIX
            + "%s-%08x"
                .formatted(
                    topic.substring(0, Math.min(topic.length(), MAX_TOPIC_PART)), topic.hashCode());
  }

  /**
   * @throws IOException if another import copies the topic
   */
  void take() throws IOException {
    try {
      // No entry of the journal has a tag, so a lock that is held for days shows no lag.
      String filter = topic.equals(Journal.TOPIC) ? "none" : "*";
      member =
          Optional.of(
              client.consumer().group(group).topic(topic).tags(filter).maxInFlight(1).open());
      requireAlone();
      taken = true;
    } catch (RequestRejected e) {
      // A user may have the rights to copy a topic without those for the lock.
      if (e.code() != Code.FORBIDDEN || topic.equals(Journal.TOPIC)) {
        throw e;
      }
      report.note("topic " + topic + " is not locked against other imports: " + e.getMessage());
    }
  }

  /**
   * @throws IOException if another import has joined too
   */
  void requireAlone() throws IOException {
    if (hasOthers(group)) {
      taken = false;
      throw new IOException("another import is copying it: wait until that one has ended");
    }
  }

  /** Whether no other import has the lock of any topic. */
  boolean isOnlyImport() {
    return client.admin().consumerGroups().stream()
        .map(ConsumerGroup::getConsumerGroup)
        .filter(name -> name.startsWith(PREFIX))
        .noneMatch(this::hasOthers);
  }

  @Override
  public void close() {
    try {
      // While this import is still a member, no other one can have the lock.
      if (taken) {
        client.admin().deleteConsumerGroup(group);
      }
    } catch (KeelException e) {
      // The copies are stored, and a group without members locks nothing.
      report.note("the import's consumer group " + group + " is not deleted: " + e.getMessage());
    } finally {
      member.ifPresent(Consumer::close);
    }
  }

  private boolean hasOthers(String lock) {
    String own = member.map(Consumer::clientId).orElse("");
    try {
      return client.admin().describeConsumerGroup(lock).getMembersList().stream()
          .anyMatch(other -> !other.getClientId().equals(own));
    } catch (RequestRejected e) {
      if (e.code() != Code.CONSUMER_GROUP_NOT_FOUND) {
        throw e;
      }
      return false;
    }
  }
}
