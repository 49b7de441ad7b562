package io.keelmq.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StableAddressTest {

  private static final int STORE_HOST_AT = 64;

  /** In capitals, because the broker knows the address of "localhost" without a lookup. */
  @Test
  void receiptsAndMessagesHaveTheIpAddressOfItsHostName(@TempDir Path folder) throws IOException {
    List<Integer> free = FreePorts.take(5);
    var ports =
        new SingleNode.Ports(free.get(0), free.get(1), free.get(1), free.get(2), free.get(3));
    String storeHost = "7F000001%08X".formatted(free.get(4));
    var settings =
        Map.of(
            "remoting.address",
            "LOCALHOST:" + free.get(4),
            "remoting.create.topics",
            "on",
            "remoting.drain",
            "0s");
    var fields =
        Map.of(
            "topic",
            "t",
            "queueId",
            "0",
            "consumerGroup",
            "TOOLS_CONSUMER",
            "queueOffset",
            "0",
            "maxMsgNums",
            "1",
            "sysFlag",
            "4");
    try (var node = new SingleNode(folder, ports, settings)) {
      node.start();
      try (var client = RemotingTestClient.connect(ports.client())) {
        Progress.until(
            () ->
                client.call(
                    RequestCode.SEND.number(), Map.of("topic", "t", "queueId", "0"), new byte[1]),
            receipt -> receipt.code() == 0 && receipt.field("msgId").startsWith(storeHost));

        byte[] message = client.call(RequestCode.PULL.number(), fields).body();

        assertEquals(storeHost, "%016X".formatted(ByteBuffer.wrap(message).getLong(STORE_HOST_AT)));
      }
    }
  }
}
