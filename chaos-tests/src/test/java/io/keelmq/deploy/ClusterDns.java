package io.keelmq.deploy;

import io.keelmq.common.Daemons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A DNS server for IPv4 addresses. A hosts file would not do: pods complete short names with their
 * search list, and HAProxy sends its own queries. It serves until the program ends. Thread-safe.
 */
final class ClusterDns {

  private static final int PORT = 53;
  private static final int PACKET_BYTES = 1024;
  private static final int HEADER_BYTES = 12;
  private static final int ANSWER_FLAGS = 0x8580;
  private static final int NO_SUCH_NAME = 3;
  private static final short TYPE_A = 1;
  private static final short CLASS_INTERNET = 1;
  private static final int POINTER = 0xc000;
  private static final int TTL_SECONDS = 1;

  private final Map<String, byte[]> addresses = new ConcurrentHashMap<>();

  void start(String address) throws IOException {
    DatagramChannel channel = DatagramChannel.open().bind(new InetSocketAddress(address, PORT));
    Daemons.thread(() -> serve(channel), "dns").start();
  }

  void put(String name, String address) throws UnknownHostException {
    addresses.put(name, InetAddress.getByName(address).getAddress());
  }

  private void serve(DatagramChannel channel) {
    try (channel) {
      while (true) {
        ByteBuffer packet = ByteBuffer.allocate(PACKET_BYTES);
        SocketAddress client = channel.receive(packet);
        answer(packet);
        channel.send(packet.flip(), client);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Turns a query into its answer, which begins with the same id and question. */
  private void answer(ByteBuffer packet) {
    packet.position(HEADER_BYTES);
    var name = new StringJoiner(".");
    for (int length = packet.get(); length > 0; length = packet.get()) {
      byte[] label = new byte[length];
      packet.get(label);
      name.add(new String(label, StandardCharsets.US_ASCII));
    }
    short type = packet.getShort();
    packet.putShort(CLASS_INTERNET);
    byte[] address = addresses.get(name.toString());
    boolean hasRecord = address != null && type == TYPE_A;
    packet.putShort(2, (short) (ANSWER_FLAGS | (address == null ? NO_SUCH_NAME : 0)));
    // The numbers of answers, and of the two other kinds of record.
    packet.putShort(6, (short) (hasRecord ? 1 : 0)).putInt(8, 0);
    if (hasRecord) {
      packet.putShort((short) (POINTER | HEADER_BYTES)).putShort(TYPE_A).putShort(CLASS_INTERNET);
      packet.putInt(TTL_SECONDS).putShort((short) address.length).put(address);
    }
  }
}
