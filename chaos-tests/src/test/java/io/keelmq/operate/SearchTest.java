package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.Admin;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.RequestRejected;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FindMessagesResponse;
import io.keelmq.v1.FoundMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Searches in two broker groups, also after the files of the index were damaged. */
@Tag("chaos")
@Tag("cluster")
class SearchTest {
  private static final int MESSAGES = 20_000;
  private static final Path DATA =
      Path.of("target", "search-" + UUID.randomUUID()).toAbsolutePath();

  @RegisterExtension
  static final KeelExtension KEEL = new KeelExtension().with("data.dir", DATA.toString());

  @BeforeAll
  static void fill() {
    Admin admin = KEEL.client().admin().withTimeout(DEADLINE);
    Operator.addGroup(admin, "g1", "n1");
    admin.createTopic("orders", 4);
    try (Producer producer =
        KEEL.client().producer().maxBlock(DEADLINE).deliveryTimeout(DEADLINE).open()) {
      IntStream.range(0, MESSAGES)
          .mapToObj(i ->
              producer.send(
                  OutgoingMessage.builder("orders")
                      .queue(i % 4)
                      .messageId("m" + i)
                      .key("größe-" + i % 9_001)
                      .tag(i % 99 == 0 ? "rare" : "usual")
                      .body("body " + i)
                      .build()))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static FindMessagesRequest.Builder search() {
    return FindMessagesRequest.newBuilder().setTopic("orders").setMax(1_000);
  }

  private static FindMessagesResponse find(FindMessagesRequest.Builder search) {
    return KEEL.client().inspector().findAll(search.build(), soFar -> true);
  }

  private static List<String> ids(FindMessagesResponse found) {
    return found.getMessagesList().stream()
        .map(each -> each.getMessage().getMessageId())
        .sorted()
        .toList();
  }

  @Test
  void readsOnlyMatchingBlocksAndTheEndsOfQueues() {
    for (int number : new int[] {0, 4_095, 4_096, 16_383, 16_384, MESSAGES - 1}) {
      FindMessagesResponse found = find(search().setMessageId("m" + number));

      assertEquals(List.of("m" + number), ids(found));
      assertEquals(MESSAGES, found.getRead() + found.getRuledOut());
      assertTrue(found.getRuledOut() >= 15 * 1_024, found::toString);
    }
    assertEquals(List.of("m18009", "m7", "m9008"), ids(find(search().setKey("größe-7"))));
    assertEquals(List.of(), ids(find(search().setKey("m7"))));
  }

  /** With another hash, stored filters would hide messages. Then the folder needs a new number. */
  @Test
  void filterHasTheBitsOfTheGoldenFile() throws IOException {
    find(search().setMessageId("none"));
    try (var files =
        Files.newDirectoryStream(
            DATA.resolve(
                KEEL.client()
                        .admin()
                        .describeTopic("orders")
                        .getQueues(0)
                        .getBrokerGroup()
                        .equals("g0")
                    ? "keys-1"
                    : "groups/g1/keys-1"),
            "*-0-0")) {
      byte[] filter = Arrays.copyOfRange(Files.readAllBytes(files.iterator().next()), 8, 8 + 4_096);

      assertArrayEquals(
          Files.readAllBytes(Path.of("src/test/resources/golden/keys-1.filter")), filter);
    }
  }

  @Test
  void pagesReturnEachMessageOnce() {
    var all = new ArrayList<String>();
    FindMessagesResponse page = FindMessagesResponse.getDefaultInstance();
    while (!page.getComplete()) {
      page =
          KEEL.client()
              .inspector()
              .find(search().setTags("rare").setMax(7).setPosition(page.getPosition()).build());
      assertTrue(page.getMessagesCount() <= 7);
      all.addAll(ids(page));
    }
    assertEquals(
        IntStream.range(0, MESSAGES)
            .filter(i -> i % 99 == 0)
            .mapToObj(i -> "m" + i)
            .sorted()
            .toList(),
        all.stream().sorted().toList());
  }

  @Test
  void findsTheNewestAndTruncatesBodies() {
    FindMessagesResponse found =
        find(search().setNewest(true).setQueue(3).setMax(2).setMaxBodyBytes(4));

    assertEquals(List.of("m19995", "m19999"), ids(found));
    assertEquals("body", found.getMessages(0).getMessage().getBody().toStringUtf8());
    assertEquals(10, found.getMessages(0).getBodyBytes());
    assertEquals(
        List.of(),
        ids(find(search().setQueue(3).setFromMillis(found.getMessages(1).getStoredMillis() + 1))));
  }

  @Test
  void refusesBadSearches() {
    for (var bad :
        List.of(
            search().setMax(-1),
            search().setQueue(4),
            search().setKey("k".repeat(70_000)),
            search().setMaxBodyBytes(-1))) {
      assertThrows(RequestRejected.class, () -> find(bad));
    }
  }

  @Test
  void keepsItsHistoryAndRebuildsADamagedIndexAfterARestart() throws Exception {
    String id;
    try (Consumer consumer =
        KEEL.client().consumer().group("billing").topic("orders").maxInFlight(2).open()) {
      ConsumedMessage message = consumer.receive(1, DEADLINE).get(0);
      message.ack().join();
      id = message.messageId();
    }
    FoundMessage found = find(search().setMessageId(id)).getMessages(0);
    KEEL.kill();
    try (Stream<Path> files = Files.walk(DATA)) {
      List<Path> filters = files.filter(file -> file.getParent().endsWith("keys-1")).toList();
      assertEquals(4, filters.size());
      for (Path file : filters) {
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, 8, 4_000, (byte) 0);
        Files.write(file, bytes);
      }
    }

    KEEL.restart();

    assertHas(
        Operator.keelmq(KEEL.endpoints(), "message query orders -o json --id " + id),
        "\"looked_at\":20000,\"found\":1,\"complete\":true");
    assertEquals(
        List.of("STORED", "DELIVERED", "ACKNOWLEDGED"),
        KEEL.client().inspector().explain(found).getEventsList().stream()
            .map(event -> event.getKind().name())
            .toList());
    eventually(() ->
        assertEquals(
            MESSAGES - 1, KEEL.client().inspector().activity(false).getBacklogs(0).getLag()));
  }

  @Test
  void changedRetryPolicyReachesEveryBrokerGroup() throws Exception {
    Admin admin = KEEL.client().admin();
    admin.createTopic("retried", 2);
    admin.createConsumerGroup(
        ConsumerGroup.newBuilder()
            .setConsumerGroup("slow")
            .setKind(ConsumerGroupKind.LEASE)
            .setMaxAttempts(1)
            .build());

    assertHas(
        Operator.keelmq(KEEL.endpoints(), "group alter slow --max-attempts 3 --retry-delays 1s,1h"),
        "slow retries after 1");

    try (Producer producer = KEEL.client().producer().open();
        Consumer consumer =
            KEEL.client()
                .consumer()
                .group("slow")
                .topic("retried")
                .backoff(Duration.ZERO, Duration.ZERO)
                .listener(message -> {
                  throw new IOException("planted");
                })
                .open()) {
      for (int queue = 0; queue < 2; queue++) {
        producer.sendSync(OutgoingMessage.builder("retried").queue(queue).body("m").build());
        var place = FoundMessage.newBuilder().setTopic("retried").setQueue(queue).build();
        eventually(() ->
            assertHas(
                KEEL.client().inspector().explain(place).toString(), "Attempt 2 of 3 has failed"));
      }
      assertEquals(4, consumer.stats().deliveredMessages());
    }
    assertThrows(
        RequestRejected.class,
        () ->
            admin.alterConsumerGroup(
                AlterConsumerGroupRequest.newBuilder()
                    .setConsumerGroup("slow")
                    .setMaxAttempts(0)
                    .build()));
  }
}
