package io.keelmq.broker.serve.remoting.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.HeldId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HalfAddressTest {

  @ParameterizedTest
  @CsvSource({"Aa, 0, 1, 0", "ns%orders, 1023, 140737488355327, 67108862"})
  void keepsAllItsParts(String topic, int queue, long logIndex, int position) {
    var id = new HeldId(logIndex, position);
    var sent = HalfAddress.of(topic, queue, id);

    var repeated = HalfAddress.parse(sent.commitLogOffset(), sent.queueOffset()).orElseThrow();

    assertEquals(HalfAddress.hash(topic), repeated.topicHash());
    assertEquals(queue, repeated.queue());
    assertEquals(id, repeated.id());
  }
}
