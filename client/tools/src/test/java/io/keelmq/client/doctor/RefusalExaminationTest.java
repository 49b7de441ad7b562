package io.keelmq.client.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.ClientRefusal;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RefusalExaminationTest {

  @Test
  void sumsAllServersAndNamesTheLatestClients() {
    List<Finding> findings =
        examine(
                IntStream.of(4, 1, 2, 3, 1)
                    .mapToObj(age ->
                        refusal(Cause.COMMIT_IGNORED, age).setConsumerGroup("billing").build())
                    .toList())
            .findings();

    assertEquals(
        List.of(
            "billing has commits or acknowledgements that were not stored (topic a|b): 10 from"
                + " client c1 at h, client c2 at h, client c3 at h and 1 more. The last one, 1 s ago: reason 1"),
        findings.stream().map(its -> its.subject() + " " + its.found()).toList());
  }

  @Test
  void skipsACauseOfALaterVersion() {
    assertEquals(
        List.of(),
        examine(List.of(ClientRefusal.newBuilder().setCauseValue(999).build())).findings());
  }

  static ClientRefusal.Builder refusal(Cause cause, int seconds) {
    return ClientRefusal.newBuilder()
        .setCause(cause)
        .setTopic("a|b")
        .setHost("h")
        .setClientId("c" + seconds)
        .setCount(2)
        .setAgeMillis(seconds * 1_000L)
        .setReason("reason " + seconds);
  }

  static Examination examine(List<ClientRefusal> refusals) {
    Observation sound = new SoundCluster().observation();
    return Examination.of(
        new Observation(
            sound.status(), sound.addresses(), sound.pages(), Map.of(), List.of(), refusals),
        1);
  }
}
