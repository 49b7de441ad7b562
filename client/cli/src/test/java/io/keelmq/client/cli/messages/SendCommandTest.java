package io.keelmq.client.cli.messages;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterators;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.testing.Progress;
import io.keelmq.v1.PublishRequest;
import io.keelmq.v1.StreamsGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class SendCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void makeTopic() {
    keelmq.broker.createTopic("orders");
  }

  @Test
  void sendsTheArgumentWithAllItsParts() {
    int exitCode =
        keelmq.run(
            ("send --topic orders --key k1 --key k2 --tag red --property a=1 --property b=x=y"
                    + " --message-group m grüß")
                .split(" "));

    assertEquals(0, exitCode);
    var message = keelmq.broker.stored("orders").get(0);
    assertEquals("grüß", message.bodyText());
    assertEquals(List.of("k1", "k2"), message.keys());
    assertEquals("red", message.tag());
    assertEquals(Map.of("a", "1", "b", "x=y"), message.properties());
    assertEquals("m", message.messageGroup());
  }

  @Test
  void readsNoFileForAnArgumentAfterTwoDashes(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("arguments"), "content");
    List<String> bodies = List.of("@" + file, "@@anna", "@");

    bodies.forEach(body -> assertEquals(0, keelmq.run("send", "--topic", "orders", "--", body)));

    assertEquals(
        bodies, keelmq.broker.stored("orders").stream().map(ReadMessage::bodyText).toList());
  }

  @Test
  void aDoubledAtSignKeepsTheNameOfAFileAsText(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("arguments"), "content");

    assertEquals(0, keelmq.run("send", "--topic", "orders", "@@" + file));
    assertEquals(0, keelmq.run("send", "--topic", "orders", "@" + file));

    assertEquals("@" + file, keelmq.broker.stored("orders").get(0).bodyText());
    assertEquals("content", keelmq.broker.stored("orders").get(1).bodyText());
  }

  @Test
  void keepsTheExactBytesOfEachLineIfAsked() {
    keelmq.stdin("one\n\ntwo \r\nlast");

    assertEquals(0, keelmq.run("send", "--topic", "orders", "--exact-bytes", "-o", "json"));

    assertEquals(
        List.of("one", "", "two \r", "last"),
        keelmq.broker.stored("orders").stream().map(message -> message.bodyText()).toList());
    assertEquals(4, keelmq.outLines().size());
  }

  @Test
  void takesTheKeyOfALineFromBeforeTheSeparator() {
    keelmq.stdin("k1\tone\nk2\ttwo\tthree\n");

    assertEquals(0, keelmq.run("send", "--topic", "orders", "--key-separator", "\\t"));

    assertEquals(List.of("k2"), keelmq.broker.stored("orders").get(1).keys());
    assertEquals("two\tthree", keelmq.broker.stored("orders").get(1).bodyText());
  }

  @Test
  void printsTheReceiptsBeforeALineWithoutItsSeparator() {
    keelmq.stdin("k1\tone\nbroken\n");

    assertEquals(
        2, keelmq.run("send", "--topic", "orders", "--key-separator", "\\t", "-o", "json"));

    assertEquals(1, keelmq.outLines().size());
    assertTrue(keelmq.errLines().get(0).contains("line 2"));
  }

  @Test
  void continuesBehindALineThatFailsAndCounts() {
    keelmq.stdin("{\"body\":\"one\"}\n{\"body\":\"two\",\"tag\":\" \"}\n{\"body\":\"three\"}\n");

    assertEquals(2, keelmq.run("send", "--topic", "orders", "--input", "json"));

    assertEquals(2, keelmq.broker.stored("orders").size());
    assertEquals("sent 2, failed 1", keelmq.outLines().get(3));
    assertTrue(
        keelmq.errLines().get(0).startsWith("keelmq: 2 sent, 1 failed, first line 2: tag"),
        () -> keelmq.errLines().toString());
  }

  @Test
  void stopsReadingWhenTheTopicIsMissing() {
    var lines = new EndlessLines();
    keelmq.in = lines;

    assertEquals(3, keelmq.run("send", "--topic", "missing", "--quiet"));
    assertTrue(lines.given < EndlessLines.LIMIT);
  }

  @Test
  void sendsManyLines() {
    keelmq.in = new EndlessLines();
    assertEquals(0, keelmq.run("send", "--topic", "orders", "--quiet", "-o", "json"));

    long lines = EndlessLines.LIMIT / EndlessLines.LINE.length;
    assertEquals(List.of("{\"sent\":" + lines + ",\"failed\":0}"), keelmq.outLines());
  }

  @Test
  void refusesALineThatIsNoText() {
    keelmq.in = new ByteArrayInputStream(new byte[LineSource.MAX_LINE_BYTES + 100_000]);

    assertEquals(2, keelmq.run("send", "--topic", "orders"));
    assertTrue(keelmq.errLines().get(0).contains("line 1 is longer than the 4 MiB"));
  }

  @Test
  void sendsAFileAsOneMessage(@TempDir Path folder) throws IOException {
    byte[] bytes = {0, 1, '\n', (byte) 0xff};
    Path file = Files.write(folder.resolve("blob"), bytes);

    assertEquals(0, keelmq.run("send", "--topic", "orders", "--file", file.toString()));

    assertArrayEquals(bytes, keelmq.broker.stored("orders").get(0).bodyBytes());
  }

  @Test
  void saysWhichFileIsMissing() {
    assertEquals(2, keelmq.run("send", "--topic", "orders", "--file", "/nowhere/at-all"));
    assertTrue(keelmq.errLines().get(0).contains("--file /nowhere/at-all cannot be read"));
  }

  /** A line again and again, up to a limit. */
  private static final class EndlessLines extends InputStream {
    static final byte[] LINE = {'l', 'i', 'n', '\n'};
    static final long LIMIT = 4L * 200_000;

    long given;

    @Override
    public int read() {
      return given == LIMIT ? -1 : LINE[(int) (given++ % LINE.length)];
    }

    @Override
    public int read(byte[] into, int from, int count) {
      int n = 0;
      while (n < count && given < LIMIT) {
        into[from + n++] = (byte) read();
      }
      return n == 0 ? -1 : n;
    }
  }

  @Test
  void refusesDelaysThatNoBrokerTakesInDays() {
    assertEquals(2, keelmq.run("send", "--topic", "orders", "--delay", "41d", "x"));
    assertEquals("keelmq: delivery in 41 days: at most 40 days", keelmq.errLines().get(0));

    assertEquals(2, keelmq.run("send", "--topic", "orders", "--at", "2027-03-01", "x"));
    assertTrue(keelmq.errLines().stream().anyMatch(line -> line.endsWith(": at most 40 days")));
  }

  @Test
  void repeatsTheTimeOfDeliveryWithItsZone() {
    keelmq.run("send", "--topic", "orders", "--at", "2026-03-02 12:00:00 +0000", "x");

    assertTrue(
        keelmq.errLines().get(0).matches("to be delivered at 2026-03-0\\dT.*[+-]\\d\\d:\\d\\d"));
  }

  @Test
  void dropsTheMarksOfAWindowsFile() {
    keelmq.stdin("\uFEFFA-17\tone\r\nB-2\ttwo\r\n\r\n");

    assertEquals(0, keelmq.run("send", "--topic", "orders", "--key-separator", "\\t"));

    assertEquals(
        List.of("[A-17] one", "[B-2] two"),
        keelmq.broker.stored("orders").stream()
            .map(each -> each.keys() + " " + each.bodyText())
            .toList());
  }

  @Test
  void refusesAKeyThatIsNotUtf8() {
    keelmq.in = new ByteArrayInputStream("grün=one\n".getBytes(StandardCharsets.ISO_8859_1));

    assertEquals(2, keelmq.run("send", "--topic", "orders", "--key-separator", "="));

    assertTrue(keelmq.errLines().get(0).contains("line 1 has a key that is not UTF-8"));
    assertEquals(List.of(), keelmq.broker.stored("orders"));
  }

  @Test
  void goesOnAfterALineThatTheBrokerRefuses() {
    var batches = new AtomicInteger();
    keelmq.broker.proxy.editRequests(
        StreamsGrpc.getPublishMethod(),
        real -> {
          PublishRequest.Builder request = real.toBuilder();
          if (real.hasBatch() && batches.incrementAndGet() == 2) {
            request.getBatchBuilder().getRunsBuilder(0).setCount(2);
          }
          return request.build();
        });
    // Each line waits for the one before it, so that it is a batch of its own.
    Iterator<ByteArrayInputStream> lines =
        IntStream.range(0, 3)
            .mapToObj(line -> {
              Progress.until(batches::get, found -> found >= line);
              return new ByteArrayInputStream((line + "\n").getBytes(StandardCharsets.UTF_8));
            })
            .iterator();
    keelmq.in = new SequenceInputStream(Iterators.asEnumeration(lines));

    assertEquals(2, keelmq.run("send", "--topic", "orders"), () -> keelmq.errLines().toString());

    assertEquals(
        List.of("0", "2"),
        keelmq.broker.stored("orders").stream().map(ReadMessage::bodyText).toList());
    assertTrue(
        keelmq.errLines().get(0).startsWith("keelmq: 2 sent, 1 failed, first line 2: "),
        keelmq.errLines()::toString);
  }
}
