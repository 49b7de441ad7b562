package io.keelmq.client.migrate.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RocketmqTest {
  private final ScriptedSdk sdk = new ScriptedSdk();
  private final Rocketmq rocketmq = new Rocketmq(sdk, List.of("dead", "names"));

  @Test
  void findsTheNewMasterAfterAFailureAndKeepsABrokerThatIsDown() throws IOException {
    rocketmq.brokers();
    sdk.answer(
        "names", 106, "{'brokerAddrTable':{'a':{'cluster':'main','brokerAddrs':{0:'b',1:'a'}}}}");
    sdk.refuse("a", 45, 2, "a slave");
    sdk.answer("b", 45, "{'offsetTable':{3:7}}");

    assertThrows(Rocketmq.Refusal.class, () -> rocketmq.delayOffsets("a"));
    assertEquals(Map.of(3, 7L), rocketmq.delayOffsets("a"));
    assertEquals(List.of("a", "b"), rocketmq.brokers());
  }

  @Test
  void aDamagedRecordHidesNoOtherMessage() throws IOException {
    sdk.queue.addAll(List.of(Optional.of(Map.of()), Optional.empty(), Optional.of(Map.of())));

    assertEquals(1, pull(0).nextOffset());
    assertThrows(IOException.class, pull(1).messages().get(0).body()::unpack);
    assertEquals(2, pull(1).nextOffset());
    assertEquals(1, pull(2).messages().get(0).body().unpack().length);
  }

  @Test
  void readsMoreValuesThanAServerTakesInARequest() throws IOException {
    sdk.answer(
        "a",
        43,
        IntStream.range(0, 30_000)
            .mapToObj(group -> "'t@" + group + "':{0:5}")
            .collect(Collectors.joining(",", "{'offsetTable':{", "}}")));

    assertEquals(Map.of(0, 5L), rocketmq.offsets("a").get("t").get("29999"));
  }

  @Test
  void anAnswerOfAnotherShapeIsAFailureOfTheCall() {
    sdk.answer("a", 21, "{'topicConfigTable':{'t':{}}}");

    assertThrows(IOException.class, () -> rocketmq.topics("a"));
  }

  private Page pull(long offset) throws IOException {
    return rocketmq.pull("a", "t", 0, offset, 32, Duration.ZERO);
  }
}
