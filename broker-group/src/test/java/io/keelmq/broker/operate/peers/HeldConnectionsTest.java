package io.keelmq.broker.operate.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.v1.StableConnection;
import io.keelmq.v1.StableConnections;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables are those of a little-endian machine with the stable address 10.0.0.100. */
class HeldConnectionsTest {

  @TempDir Path tables;
  private HeldConnections held;

  @BeforeEach
  void writeTables() throws IOException {
    Files.writeString(
        tables.resolve("tcp"),
        """
          sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
           0: 6400000A:1F91 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 1
           1: 6400000A:1F91 0700000A:C350 01 00000000:00000000 00:00000000 00000000     0        0 2
           2: 0100000A:1F91 0700000A:C351 01 00000000:00000000 00:00000000 00000000     0        0 3
        """);
    Files.writeString(
        tables.resolve("tcp6"),
        """
          sl  local_address                         remote_address                        st tx_queue
           0: 0000000000000000FFFF00006400000A:2694 0000000000000000FFFF00000800000A:C352 01 00000000:00000000
        """);
    held = new HeldConnections(tables);
  }

  @Test
  void listsTheOpenConnectionsAtTheAddressOnAllPorts() throws IOException {
    StableConnections list = askTwice(0);

    assertEquals(
        List.of(connection("10.0.0.7", 50_000, 8081), connection("10.0.0.8", 50_002, 9876)),
        list.getConnectionsList());
  }

  @Test
  void sendsAListOnlyOnce() throws IOException {
    long version = askTwice(0).getVersion();

    StableConnections same = askTwice(version);
    assertTrue(same.getHeld());
    assertEquals(0, same.getConnectionsCount());

    Files.delete(tables.resolve("tcp6"));
    assertEquals(1, askTwice(version).getConnectionsCount());
  }

  @Test
  void saysWhenTheAddressHasLeft() throws IOException {
    askTwice(0);

    held.poll(Optional.empty());

    assertFalse(held.list(0).getHeld());
  }

  private StableConnections askTwice(long knownVersion) throws IOException {
    held.list(knownVersion);
    for (int i = 0; i < DeadConnections.POLLS_BETWEEN; i++) {
      held.poll(Optional.of(InetAddress.getByName("10.0.0.100")));
    }
    return held.list(knownVersion);
  }

  private static StableConnection connection(String client, int clientPort, int port) {
    return StableConnection.newBuilder()
        .setClientHost(client)
        .setClientPort(clientPort)
        .setPort(port)
        .build();
  }
}
