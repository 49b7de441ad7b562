package io.keelmq.client.cli.messages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.ClientValues;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.StartAt;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.CommitOffsetsRequest;
import io.keelmq.v1.Message;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import io.keelmq.v1.Trimmed;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ReadCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void makeTopic() {
    keelmq.broker.createTopic("orders");
  }

  private void store(String... bodies) {
    for (String body : bodies) {
      keelmq.broker.store(
          "orders", Message.newBuilder().setBody(ByteString.copyFromUtf8(body)).build());
    }
  }

  @Test
  void printsBodiesAloneWithRaw() {
    store("one", "zwei ü", "");

    assertEquals(0, keelmq.run("read", "--topic", "orders", "--raw"));
    assertEquals("one\nzwei ü\n\n", keelmq.out());
  }

  @Test
  void showsControlCharactersInsteadOfObeyingThem() {
    store("a\u001b[2Jb");

    keelmq.run("read", "--topic", "orders");

    assertTrue(keelmq.out().contains("a\\x1b[2Jb"), keelmq::out);
  }

  @Test
  void endsAfterMaxMessagesAndCommitsThoseOnly() {
    store("a", "b", "c");

    assertEquals(0, keelmq.run("read --topic orders --max 2 --group g".split(" ")));

    assertEquals(3, keelmq.outLines().size());
    assertEquals(Map.of(0, 2L), keelmq.broker.admin().offsets("g", "orders").offsets());
    assertEquals(0, keelmq.run("read --topic orders --group g --raw".split(" ")));
    assertEquals("c\n", keelmq.out());
  }

  @Test
  void readsFromTheGivenPlace() {
    store("a", "b");
    List<ReadRequest> reads = keelmq.broker.proxy.record(StreamsGrpc.getReadMethod());
    var cases =
        List.of(
            List.of("earliest", StartAt.earliest()),
            List.of("latest", StartAt.latest()),
            List.of("1", StartAt.offset(1)),
            List.of("-5m", StartAt.time(CommandLineRun.NOW.minusSeconds(300))),
            List.of("2026-01-31T12:00:00Z", StartAt.time(Instant.parse("2026-01-31T12:00:00Z"))),
            List.of(
                "2026-01-31T12:00:00+01:00", StartAt.time(Instant.parse("2026-01-31T11:00:00Z"))));
    for (var one : cases) {
      assertEquals(0, keelmq.run("read", "--topic", "orders", "--from", (String) one.get(0)));
      assertEquals(((StartAt.Fixed) one.get(1)).from(), reads.getLast().getFrom());
    }
    assertEquals(0, keelmq.run("read", "--topic", "orders", "--from", "2026-01-31"));
    assertTrue(reads.getLast().getFrom().hasTimeMillis());
  }

  @Test
  void reportsMessagesLostToRetentionAndContinues() {
    store("0", "1", "2", "3", "4", "5", "6", "7", "8", "a");
    keelmq.broker.admin().purgeQueue("orders", 0, 9);
    // As if the messages were deleted just after the reader was opened.
    keelmq.broker.proxy.editResponses(
        StreamsGrpc.getReadMethod(),
        real -> {
          if (!real.hasOpened()) {
            return List.of(real);
          }
          ReadResponse.Builder opened = real.toBuilder();
          opened.getOpenedBuilder().getQueuesBuilder(0).setStartOffset(5).setFirstOffset(5);
          return List.of(
              opened.build(),
              ReadResponse.newBuilder()
                  .setTrimmed(Trimmed.newBuilder().setWantedOffset(5).setFirstOffset(9))
                  .build());
        });

    assertEquals(0, keelmq.run("read", "--topic", "orders", "--raw"));

    assertEquals("a\n", keelmq.out());
    assertTrue(keelmq.errLines().get(0).contains("offsets 5 to 8 were removed by retention"));
  }

  @Test
  void passesTheMessagesOfExpiredLiteTopicsWithoutAWarning() {
    store("before", "expired", "after");
    Trimmed.Builder gap =
        Trimmed.newBuilder().setWantedOffset(1).setFirstOffset(2).setExpired(true);
    keelmq.broker.proxy.editResponses(
        StreamsGrpc.getReadMethod(),
        real ->
            List.of(
                real.getBatch().getFirstOffset() == 1
                    ? ReadResponse.newBuilder().setTrimmed(gap).build()
                    : real));

    assertEquals(0, keelmq.run("read", "--topic", "orders", "--raw"));

    assertEquals("before\nafter\n", keelmq.out());
    assertEquals(List.of(), keelmq.errLines());
  }

  @Test
  void waitsForAClusterThatIsAwayWhenFollowing() {
    // A reader reports this only after 30 s.
    Supplier<List<ReadMessage>> away =
        () -> {
          throw ClientValues.unavailable("no replica served it for 30 s");
        };
    var reports = new ArrayList<String>();
    var following = new ReadInterruptions(true, (line, code) -> reports.add(line));

    assertEquals(List.of(), following.survive(away));
    assertEquals(List.of(), following.survive(away));

    assertEquals(1, reports.size());
    assertThrows(
        Unavailable.class, () -> new ReadInterruptions(false, (line, code) -> {}).survive(away));
    store("a");
    assertEquals(0, keelmq.run("read --topic orders --follow --max 1 --raw".split(" ")));
    assertEquals("a\n", keelmq.out());
  }

  @Test
  void endsQuietlyWhenItsReaderHasGone() {
    store("a");
    keelmq.outStream = failing("Broken pipe");
    List<CommitOffsetsRequest> commits =
        keelmq.broker.proxy.record(AdminGrpc.getCommitOffsetsMethod());

    assertEquals(0, keelmq.run("read", "--topic", "orders", "--group", "g"));
    assertEquals(List.of(), keelmq.errLines());
    assertEquals(List.of(), commits);
  }

  @Test
  void saysThatItsOutputTakesNoMore() {
    store("a");
    keelmq.outStream = failing("No space left on device");

    assertEquals(1, keelmq.run("read", "--topic", "orders"));
    assertEquals(1, keelmq.errLines().size());
    assertTrue(keelmq.errLines().get(0).contains("No space left on device"));
  }

  @Test
  void escapesTextThatChangesDirectionOrControlsATerminal() {
    store("a\u202Eb\u009Bc\u2028");

    keelmq.run("read", "--topic", "orders");
    assertTrue(keelmq.out().contains("a\\u{202e}b\\x9bc\\u{2028}"), keelmq::out);

    keelmq.run("read", "--topic", "orders", "-o", "json");
    assertTrue(keelmq.out().contains("a\\u202eb\\u009bc\\u2028"), keelmq::out);
  }

  @Test
  void cutsALongBodyOnlyInTheTable() {
    String body = "ü".repeat(100 << 10);
    store(body);

    keelmq.run("read", "--topic", "orders");
    assertTrue(keelmq.out().endsWith(" " + "ü".repeat(200) + "... (200 KiB; -o json shows all)\n"));

    keelmq.run("read", "--topic", "orders", "-o", "json");
    assertTrue(keelmq.out().contains(body));
  }

  @Test
  void unpacksAGzipBodyAndKeepsTheStoredOneInJson() throws IOException {
    ByteString.Output packed = ByteString.newOutput();
    try (var out = new GZIPOutputStream(packed)) {
      ByteString.copyFromUtf8("paid").writeTo(out);
    }
    keelmq.broker.store(
        "orders",
        Message.newBuilder()
            .setGzip(true)
            .setTraceContext("00-ab-cd-01")
            .setBody(packed.toByteString())
            .build());
    String stored = Base64.getEncoder().encodeToString(packed.toByteString().toByteArray());

    keelmq.run("read", "--topic", "orders");
    assertTrue(keelmq.out().endsWith(" paid\n"), keelmq::out);

    keelmq.run("read", "--topic", "orders", "-o", "json");
    assertTrue(
        keelmq
            .out()
            .contains(
                "\"trace_context\":\"00-ab-cd-01\",\"body_base64\":\""
                    + stored
                    + "\",\"gzip\":true,\"unpacked_body\":\"paid\""),
        keelmq::out);
  }

  @Test
  void reportsABodyThatIsNotGzipAndContinues() {
    keelmq.broker.store(
        "orders",
        Message.newBuilder().setGzip(true).setBody(ByteString.copyFromUtf8("plain")).build());
    store("next");

    assertEquals(0, keelmq.run("read", "--topic", "orders", "-o", "json"));

    assertTrue(
        keelmq.outLines().get(0).contains("\"unpack_error\":\"the body is not valid gzip\""));
    assertEquals(2, keelmq.outLines().size());
  }

  @Test
  void refusesANumberWithTheWordsOfTheSharedParser() {
    assertEquals(2, keelmq.run("read", "--topic", "orders", "--queue", "four"));

    assertTrue(keelmq.errLines().get(0).contains("\"four\": expected a whole number"));
  }

  private static OutputStream failing(String why) {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        throw new IOException(why);
      }
    };
  }
}
