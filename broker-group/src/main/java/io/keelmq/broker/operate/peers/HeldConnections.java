package io.keelmq.broker.operate.peers;

import io.grpc.stub.StreamObserver;
import io.keelmq.common.Observers;
import io.keelmq.v1.ListStableConnectionsRequest;
import io.keelmq.v1.StableAddressGrpc;
import io.keelmq.v1.StableConnection;
import io.keelmq.v1.StableConnections;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * {@code keelmq.v1.StableAddress}: tells other brokers who is connected to the stable address on
 * this machine, for their {@link DeadConnections}. It reads the tables of Linux, which also have
 * the name server's connections. One thread polls, and any thread asks.
 */
public final class HeldConnections extends StableAddressGrpc.StableAddressImplBase {

  public static final Path TABLES = Path.of("/proc/self/net");

  private static final int MAX_LISTED = 100_000;
  private static final String ESTABLISHED = "01";

  private final Path tables;
  private long version = new SecureRandom().nextLong();
  private int pollsUntilNext;
  private volatile StableConnections list = StableConnections.getDefaultInstance();

  /** Brokers that share one machine never ask, and then nothing is read. */
  private volatile boolean wasAsked;

  public HeldConnections(Path tables) {
    this.tables = tables;
  }

  @Override
  public void listStableConnections(
      ListStableConnectionsRequest request, StreamObserver<StableConnections> caller) {
    Observers.respond(caller, list(request.getVersion()));
  }

  StableConnections list(long knownVersion) {
    wasAsked = true;
    StableConnections now = list;
    return now.getVersion() == knownVersion ? now.toBuilder().clearConnections().build() : now;
  }

  /**
   * Call it ten times a second.
   *
   * @param held the stable address, if it is on this machine
   */
  public void poll(Optional<InetAddress> held) {
    if (held.isEmpty()) {
      list = StableConnections.getDefaultInstance();
      pollsUntilNext = 0;
    } else if (wasAsked && --pollsUntilNext <= 0) {
      pollsUntilNext = DeadConnections.POLLS_BETWEEN;
      publish(read(held.get()));
    }
  }

  private void publish(List<StableConnection> open) {
    if (!list.getHeld() || !open.equals(list.getConnectionsList())) {
      list =
          StableConnections.newBuilder()
              .setHeld(true)
              .setVersion(++version)
              .addAllConnections(open)
              .build();
    }
  }

  private List<StableConnection> read(InetAddress held) {
    var open = new ArrayList<StableConnection>();
    for (Path table :
        Stream.of("tcp", "tcp6").map(tables::resolve).filter(Files::exists).toList()) {
      try (Stream<String> lines = Files.lines(table)) {
        lines
            .map(line -> line.strip().split(" ", 5))
            .filter(row -> row[3].equals(ESTABLISHED))
            .flatMap(row -> connection(held, address(row[1]), address(row[2])).stream())
            .limit(MAX_LISTED - open.size())
            .forEach(open::add);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return open;
  }

  private static Optional<StableConnection> connection(
      InetAddress held, InetSocketAddress here, InetSocketAddress client) {
    return here.getAddress().equals(held)
        ? Optional.of(
            StableConnection.newBuilder()
                .setClientHost(client.getAddress().getHostAddress())
                .setClientPort(client.getPort())
                .setPort(here.getPort())
                .build())
        : Optional.empty();
  }

  /** Linux prints the words of an address in the machine's byte order, as in 0100007F:1F91. */
  private static InetSocketAddress address(String text) {
    int colon = text.indexOf(':');
    ByteBuffer host = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
    for (int at = 0; at < colon; at += 8) {
      host.putInt(HexFormat.fromHexDigits(text, at, at + 8));
    }
    try {
      return new InetSocketAddress(
          InetAddress.getByAddress(host.array()),
          HexFormat.fromHexDigits(text, colon + 1, text.length()));
    } catch (UnknownHostException e) {
      throw new UncheckedIOException(e);
    }
  }
}
