package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.cli.base.ExitCodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LimitCommandTest {

  @RegisterExtension final CommandLineRun cli = new CommandLineRun();

  @AfterEach
  void restoreTheDefaults() {
    cli.broker.admin().setLimit("topics", 200_000);
    cli.broker.admin().setLimit("pending-per-topic", 20_000_000);
  }

  @Test
  void aTopicBeyondTheLimitIsRefusedWithItsName() {
    cli.broker.createTopic("a");
    assertEquals(ExitCodes.OK, cli.run("limit", "set", "topics", "1"));

    assertEquals(ExitCodes.PRECONDITION, cli.run("topic", "create", "b"));

    assertError("`keelmq limit set topics N`");
    assertEquals(ExitCodes.OK, cli.run("limit", "list", "-o", "json"));
    assertEquals(
        "{\"scope\":\"g0\",\"name\":\"topics\",\"limit\":1,\"used\":1,\"topic\":\"\"}",
        cli.outLines().get(0));
    assertTrue(cli.outLines().stream().anyMatch(line -> line.contains("Remoting pulls")));
  }

  @Test
  void aDelayedMessageBeyondTheLimitIsRefused() {
    cli.broker.createTopic("a");
    cli.run("limit", "set", "pending-per-topic", "1");
    assertEquals(ExitCodes.OK, cli.stdin("one\n").run("send", "--topic", "a", "--delay", "1h"));

    assertEquals(
        ExitCodes.PRECONDITION, cli.stdin("two\n").run("send", "--topic", "a", "--delay", "1h"));

    assertError("limit pending-per-topic (1) is reached");
  }

  @Test
  void anUnknownNameIsAnsweredWithTheKnownOnes() {
    assertEquals(ExitCodes.USAGE, cli.run("limit", "set", "tropics", "1"));

    assertError("consumer-groups");
  }

  private void assertError(String part) {
    String errors = cli.errLines().toString();
    assertTrue(errors.contains(part), errors);
  }
}
