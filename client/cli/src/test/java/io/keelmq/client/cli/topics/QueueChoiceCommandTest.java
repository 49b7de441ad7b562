package io.keelmq.client.cli.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.v1.Deduplication;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The options {@code --queue-choice} and {@code --deduplicate} of the topic commands. */
class QueueChoiceCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @Test
  void changesOnlyWithTheOption() {
    assertEquals(
        0, keelmq.run("topic", "create", "t", "--queue-choice", "broker", "--deduplicate", "on"));
    assertEquals(0, keelmq.run("topic", "alter", "t", "--queues", "8"));
    assertTrue(keelmq.broker.topic("t").orElseThrow().getBrokerChoosesQueue());

    assertEquals(0, keelmq.run("topic", "alter", "t", "--queue-choice", "client"));
    assertFalse(keelmq.broker.topic("t").orElseThrow().getBrokerChoosesQueue());
    assertEquals(
        Deduplication.DEDUPLICATION_ON, keelmq.broker.topic("t").orElseThrow().getDeduplication());

    assertEquals(0, keelmq.run("topic", "alter", "t", "--deduplicate", "default"));
    assertEquals(
        Deduplication.DEDUPLICATION_DEFAULT,
        keelmq.broker.topic("t").orElseThrow().getDeduplication());
  }
}
