package io.keelmq.client.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.Topic;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class JsonMessageTest {
  private final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void createTopic() {
    keelmq.cluster.topics.put("t", Topic.newBuilder().setTopic("t").setQueues(1).build());
  }

  @Test
  void optionsAddKeysAndReplaceTheRest() {
    keelmq.stdin(
        "\uFEFF{\"body\":\"a\",\"keys\":[\"k\"],\"tag\":\"x\",\"properties\":{\"p\":\"1\",\"q\":\"1\"},\"new\":1}\r\n\r\n{\"looked_at\":1}\r\n");

    assertEquals(
        0,
        keelmq.run(
            "send",
            "--topic",
            "t",
            "--input",
            "json",
            "--key",
            "more",
            "--tag",
            "y",
            "--property",
            "q=2"));

    assertEquals(1, keelmq.cluster.sent.size());
    OutgoingMessage sent = keelmq.cluster.sent.get(0);
    assertEquals(
        List.of(List.of("k", "more"), "y", Map.of("p", "1", "q", "2")),
        List.of(sent.keys(), sent.tag(), sent.properties()));
  }

  @Test
  void aWrongLineEndsTheCommandWithItsNumber() {
    Map.of(
            "plain text",
            "expected one JSON object",
            "{}",
            "expected one of the fields body",
            "{\"body\":1}",
            "body: expected a text",
            "{\"body_base64\":\"*\"}",
            "body_base64: expected Base64",
            "{\"body\":\"\",\"properties\":{\"a\":1}}",
            "properties: expected an object of texts")
        .forEach(
            (line, reason) -> {
              keelmq.cluster.sent.clear();
              keelmq.stdin("{\"body\":\"a\"}\n" + line + "\n{\"body\":\"b\"}");

              assertEquals(2, keelmq.run("send", "--topic", "t", "--input", "json"));

              assertTrue(
                  keelmq.errLines().get(0).contains("line 2: " + reason),
                  keelmq.errLines()::toString);
              assertEquals(1, keelmq.cluster.sent.size());
            });
  }

  @Test
  void readsALineThatIsLongerThanAMessage() {
    keelmq.stdin(
        "{\"body_base64\":\"" + Base64.getEncoder().encodeToString(new byte[4 << 20]) + "\"}");

    assertEquals(0, keelmq.run("send", "--topic", "t", "--input", "json"));

    assertEquals(4 << 20, keelmq.cluster.sent.get(0).body().remaining());
  }
}
