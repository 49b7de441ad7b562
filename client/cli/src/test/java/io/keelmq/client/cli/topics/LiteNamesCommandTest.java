package io.keelmq.client.cli.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.SyncLiteNamesRequest;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LiteNamesCommandTest {
  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @BeforeEach
  void fill() {
    run("topic create chats --type lite --lite-expiry 1d");
    run("group create gateways --lite-parent chats --lite-mode exclusive");
    for (String name : List.of("ann", "bob", "bea", "bob", "z".repeat(64))) {
      run("send --topic chats --message-group " + name + " hello");
    }
  }

  @Test
  void listsNamesByPrefixAndInPages() {
    assertLinesMatch(
        List.of("NAME.*", "bea +0 +1 .*", "bob +0 +2 .*"), run("topic names chats --prefix b"));
    assertLinesMatch(List.of("NAME.*", "bea .*"), run("topic names chats --after ann --max 1"));
    assertEquals(List.of("keelmq: more names follow: add --after=bea"), keelmq.errLines());
  }

  @Test
  void showsTheLagAndSubscribersOfAGroup() {
    keelmq
        .broker
        .admin()
        .syncLiteNames(
            SyncLiteNamesRequest.newBuilder()
                .setTopic("chats")
                .setConsumerGroup("gateways")
                .setClientId("one")
                .setAction(SyncLiteNamesRequest.Action.ADD)
                .addNames("bob")
                .build());

    assertLinesMatch(
        List.of(
            ".'topic':'chats','name':'bob','first_offset':0,'end_offset':2,'last_send_time':'.*Z','committed_offset':0,'lag':2,'leased_to':'','subscriber_count':1,'subscribers':.'one'.."),
        run("topic names chats --group gateways --client one -o json"));
  }

  @Test
  void altersOnlyTheGivenSettings() {
    assertLinesMatch(
        List.of(
            ".*'lite_parent':'chats','lite_mode':'exclusive','lite_quota':9,'lite_rewind':'takeover'.*"),
        run("group alter gateways --lite-quota 9 --lite-rewind takeover -o json"));
    assertEquals(1, keelmq.answering("n").run("topic", "alter", "chats", "--lite-expiry", "1h"));
    assertLinesMatch(
        List.of(".*'lite_expiry_ms':3600000.*"),
        run("topic alter chats --lite-expiry 1h --yes -o json"));
    assertEquals(2, keelmq.run("group", "create", "other", "--lite-mode", "shared"));
  }

  @Test
  void countsNoMessageAtTheOffsetsOfExpiredNames() {
    keelmq.broker.proxy.editResponses(
        AdminGrpc.getDescribeTopicMethod(),
        real ->
            List.of(
                real.toBuilder()
                    .setQueues(0, real.getQueues(0).toBuilder().setExpired(3))
                    .build()));

    assertLinesMatch(
        List.of(">> settings >>", "0 +\\S+ +0 +5 +2 +open"), run("topic describe chats"));
    assertLinesMatch(List.of("QUEUE.*", "0 +2 .*"), run("topic sizes chats"));
  }

  private List<String> run(String line) {
    assertEquals(0, keelmq.run(line.split(" ")), () -> keelmq.errLines().toString());
    return keelmq.out().replace('"', '\'').lines().toList();
  }
}
