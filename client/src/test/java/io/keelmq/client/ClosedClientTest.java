package io.keelmq.client;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.testing.FreePorts;
import io.keelmq.v1.SendRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClosedClientTest {

  @Test
  void failsACallThatWaitsAndAllLaterOnes() {
    KeelClient client =
        KeelClient.builder()
            .endpoints("127.0.0.1:" + FreePorts.next())
            .callTimeout(Duration.ofHours(1))
            .build();
    CompletableFuture<Receipt> waiting = client.admin().sendOnce(SendRequest.getDefaultInstance());

    client.close();

    assertInstanceOf(
        ClientClosed.class,
        assertThrows(ExecutionException.class, () -> waiting.get(1, TimeUnit.MINUTES)).getCause());
    assertThrows(ClientClosed.class, () -> client.admin().topics());
  }
}
