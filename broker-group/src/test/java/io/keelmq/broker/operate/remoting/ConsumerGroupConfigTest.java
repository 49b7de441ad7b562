package io.keelmq.broker.operate.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConsumerGroupConfigTest {

  private static ConsumerGroup settings(String json) {
    return ConsumerGroupConfig.settings(
        "g",
        RemotingJson.parse(ByteString.copyFromUtf8(json.replace('\'', '"'))),
        Optional.empty());
  }

  @Test
  void leavesTheKindOpenForDefaultSettings() {
    ConsumerGroup group =
        settings(
            "{'consumeEnable':true,'retryMaxTimes':16,'groupRetryPolicy':{'type':'CUSTOMIZED'}}");

    assertEquals(ConsumerGroupKind.OFFSET, group.getKind());
  }

  @Test
  void readsBackWhatItShows() {
    ConsumerGroup group =
        settings(
            "{'consumeMessageOrderly':true,'retryMaxTimes':3,'groupRetryPolicy':{'type':'CUSTOMIZED','customizedRetryPolicy':{'next':[1000,5000]}}}");

    assertEquals(ConsumerGroupKind.LEASE, group.getKind());
    assertTrue(group.getFifo());
    assertEquals(4, group.getMaxAttempts());
    assertEquals(List.of(1_000L, 5_000L), group.getRetryDelaysMillisList());
    assertEquals(group, settings(ConsumerGroupConfig.json("g", group, topic -> topic).toString()));
  }

  @Test
  void listsExponentialDelaysUpToTheLongest() {
    String policy =
        "{'groupRetryPolicy':{'type':'EXPONENTIAL','exponentialRetryPolicy':{'initial':1000,'max':10000,'multiplier':N}}}";

    assertEquals(
        List.of(1_000L, 3_000L, 9_000L, 10_000L),
        settings(policy.replace(":N", ":3")).getRetryDelaysMillisList());
    assertEquals(List.of(1_000L), settings(policy.replace(":N", ":1")).getRetryDelaysMillisList());
    assertEquals(
        List.of(1_000L, 10_000L),
        settings(policy.replace(":N", ":" + Long.MAX_VALUE)).getRetryDelaysMillisList());
  }

  @Test
  void refusesWhatAGroupCannotDo() {
    for (String json : List.of("{'retryMaxTimes':-1}", "{'retryMaxTimes':4294967296}")) {
      assertThrows(RemotingException.class, () -> settings(json), json);
    }
  }
}
