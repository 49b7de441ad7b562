package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.Receipt;
import io.keelmq.embedded.KeelExtension;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("chaos")
class KeelExtensionTest {
  @RegisterExtension final KeelExtension keel = new KeelExtension().withTopics("orders");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sendWaitsThroughAFaultAndIsStoredOnce(boolean kills) throws Exception {
    try (Producer producer = keel.client().producer().deliveryTimeout(DEADLINE).open()) {
      OutgoingMessage.Builder message = OutgoingMessage.builder("orders").queue(0).body("m");
      assertEquals(0, producer.sendSync(message.build()).offset());

      if (kills) {
        keel.kill();
      } else {
        keel.pause();
      }
      CompletableFuture<Receipt> receipt = producer.send(message.build());
      assertFalse(producer.flush(Duration.ofMillis(300)));
      if (kills) {
        keel.restart();
      } else {
        keel.resume();
      }

      assertEquals(1, receipt.get().offset());
      assertEquals(2, producer.sendSync(message.build()).offset());
    }
  }
}
