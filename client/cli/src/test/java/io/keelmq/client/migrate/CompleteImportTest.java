package io.keelmq.client.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.migrate.Migration.Mode;
import io.keelmq.client.migrate.source.Omission.Kind;
import io.keelmq.client.migrate.source.SourceQueue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The import copies or reports the brokers, consumers and names that are easy to overlook. */
class CompleteImportTest extends ImportRig {
  private static final int LIST_CONSUMERS = 203;

  @Test
  void copiesABrokerThatOneNameServerLacksButDoesNotFinish() throws IOException {
    fill(1);
    source.nameServers.putAll(Map.of("names", Set.of("b"), "others", Set.of()));

    run(Mode.FINISH);

    assertEquals("b100", bodies("orders", 1));
    assertFails("name server names does not know broker b");

    source.nameServers.put("names", Set.of());
    run(Mode.FINISH);

    assertEquals(List.of(), report.failures);
    report.assertHas("has read RocketMQ's brokers a, b:");
  }

  @Test
  void aSilentNameServerMustBeSkipped() throws IOException {
    source.nameServers.put("others", Set.of());
    source.down.add("others");

    run(Mode.FINISH);
    assertFails("name server others does not answer");

    report.skip.add(Kind.BROKERS);
    run(Mode.FINISH);
    assertEquals(List.of(), report.failures);
  }

  @Test
  void doesNotFinishWithFewerNameServersThanTheBrokersHave() throws IOException {
    source.namesrvAddr = "names;others";

    run(Mode.FINISH);

    assertFails("broker a has the name servers names;others, but --from names only 1");
  }

  @Test
  void remembersABrokerFromWhichNothingWasCopied() throws IOException {
    source.queue(FakeSource.level("c"));
    follow();
    source.add(new SourceQueue("orders", "c", 0), "c0");
    source.down.add("c");

    run(Mode.FINISH);

    assertFails("broker c has no master");
  }

  @Test
  void waitsForTheConsumersBehindAProxy() throws IOException {
    fill(1);
    source.createGroup("billing");
    source.heartbeat("b", "REGISTER", "billing", "leaves");
    source.heartbeat("a", "REGISTER", "billing", "crashes");
    follow();
    assertEquals(Map.of(0, 0L, 1, 0L), offsets("billing"));
    assertEquals(
        List.of("RocketMQ lists 2 consumers of group billing at a proxy: stop them"), waitsFor());

    source.heartbeat("a", "UNREGISTER", "billing", "leaves");
    source.pass(Duration.ofSeconds(110));
    assertEquals(
        List.of("RocketMQ lists 1 consumers of group billing at a proxy: stop them"), waitsFor());
    run(Mode.FINISH);
    assertFails("group billing still has consumers on a proxy");

    source.pass(Duration.ofSeconds(11));
    assertEquals(List.of(), waitsFor());
    run(Mode.FINISH);
    assertEquals(List.of(), report.failures);
  }

  @Test
  void movingOffsetsShowAConsumerThatNothingLists() throws IOException {
    fill(2);
    commit("billing", 100);
    follow();

    commitDuringTheCheck(A, 101);
    assertEquals(
        List.of("the offsets of group billing still move in RocketMQ: stop its consumers"),
        waitsFor());

    commitDuringTheCheck(A, 102);
    run(Mode.FINISH);
    assertFails("group billing has consumed topic orders");
  }

  @Test
  void aConsumerOfRetriesIsNoticedToo() throws IOException {
    fill(1);
    commit("billing", 101);
    var retries = new SourceQueue("%RETRY%billing_orders", "a", 0);
    source.store(retries, source.queue(A).messages.get(100L), 1);
    commitDuringTheCheck(retries, 1);

    run(Mode.FINISH);

    assertFails("group billing has consumed topic %RETRY%billing_orders");
  }

  @ParameterizedTest
  @ValueSource(strings = {"CID_ONSALE", "CID_DefaultHeartBeatMonitor", "CID_RMQ_SYS_AUDIT"})
  void importsAGroupThatOnlyBeginsLikeOneOfRocketmq(String group) throws IOException {
    fill(2);
    commit(group, 101);
    commit("CID_ONSAPI_PULL", 101);

    run(Mode.ONCE);

    assertEquals(Map.of(0, 1L, 1, 1L), offsets(group));
    assertEquals(1, admin().consumerGroups().size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "c", "BenchmarkTest"})
  void reportsMessagesInABuiltInTopicAndCopiesThemOnRequest(String topic) throws IOException {
    source.add(new SourceQueue(topic, "a", 0), "sent");

    run(Mode.ONCE);
    assertFails("reserved 1 topic " + topic + " on a");

    run(Mode.ONCE, topic);
    assertEquals("sent", bodies(topic, 0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"rmq_sys_audit", "%DLQ%billing"})
  void reportsTheLagOfAGroupThatReadsASystemTopic(String topic) throws IOException {
    var queue = new SourceQueue(topic, "a", 0);
    source.add(queue, "read");
    source.add(queue, "unread");
    source.commit("reader", queue, 1);

    run(Mode.ONCE);

    assertFails("reserved 1 topic " + topic + " on a");
  }

  private void commitDuringTheCheck(SourceQueue queue, long offset) {
    source.hook =
        (code, fields) -> {
          if (code == LIST_CONSUMERS) {
            source.commit("billing", queue, offset);
          }
        };
  }

  private List<String> waitsFor() throws IOException {
    return new MigrationStatus(client, this)
        .moveGroup(source.connect(), List.of(), "billing", List.of(), Duration.ZERO)
        .waitsFor();
  }

  private void assertFails(String part) {
    assertEquals(
        List.of(true),
        report.failures.stream().map(line -> line.contains(part)).toList(),
        report.lines::toString);
  }
}
