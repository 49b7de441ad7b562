package io.keelmq.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.access.PeerHandshake.Failed;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PeerHandshakeTest {

  private static final ClusterSecret SECRET = secret("cluster");

  @Test
  void brokersAcceptEachOtherInEachStepOfAChangeOfTheClustersUser() throws Failed {
    var steps = List.of(secret("old"), secret("old", "new"), secret("new", "old"), secret("new"));

    for (int i = 1; i < steps.size(); i++) {
      connect(steps.get(i), steps.get(i));
      connect(steps.get(i - 1), steps.get(i));
      connect(steps.get(i), steps.get(i - 1));
    }
    assertThrows(Failed.class, () -> connect(steps.get(0), steps.get(3)));
  }

  @Test
  void theSecretInTheSecondLineIsRefusedOnBothSides() {
    assertThrows(Failed.class, () -> connect(secret("shop"), secret("cluster", "shop")));
    assertThrows(Failed.class, () -> connect(secret("cluster", "shop"), secret("shop")));
  }

  @Test
  void aRecordedHandshakeIsRefusedOnBothSides() throws Failed {
    List<byte[]> recorded = connect(SECRET, SECRET);
    var listener = PeerHandshake.ofListener(SECRET);
    var dialer = PeerHandshake.ofDialer(SECRET);

    listener.receive(recorded.get(0));
    dialer.receive(recorded.get(1));

    assertThrows(Failed.class, () -> listener.receive(recorded.get(2)));
    assertThrows(Failed.class, () -> dialer.receive(recorded.get(3)));
    assertFalse(listener.isDone() || dialer.isDone());
  }

  @Test
  void aDialerRefusesItsOwnProof() throws Failed {
    var dialer = PeerHandshake.ofDialer(SECRET);

    byte[] proof = dialer.receive(new byte[dialer.expectedBytes()]);

    assertThrows(Failed.class, () -> dialer.receive(proof));
  }

  @Test
  void aListenerRefusesAnotherVersionOfTheGreeting() {
    byte[] greeting = PeerHandshake.ofDialer(SECRET).greeting();
    greeting[3]++;

    assertThrows(Failed.class, () -> PeerHandshake.ofListener(SECRET).receive(greeting));
  }

  /** Returns the four messages. */
  private static List<byte[]> connect(ClusterSecret ofDialer, ClusterSecret ofListener)
      throws Failed {
    var dialer = PeerHandshake.ofDialer(ofDialer);
    var listener = PeerHandshake.ofListener(ofListener);
    var messages = new ArrayList<>(List.of(dialer.greeting()));
    for (PeerHandshake side : List.of(listener, dialer, listener, dialer)) {
      assertFalse(side.isDone());
      messages.add(side.receive(messages.getLast()));
    }
    assertTrue(dialer.isDone() && listener.isDone());
    return messages.subList(0, 4);
  }

  private static ClusterSecret secret(String... keys) {
    return new ClusterSecret(Stream.of(keys).map(key -> key.getBytes(UTF_8)).toList(), true);
  }
}
