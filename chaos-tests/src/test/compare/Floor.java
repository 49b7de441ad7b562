import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/**
 * The least that three Java processes must do to acknowledge a Remoting send after a sync on a
 * majority. It is not a broker: it has no election, index, check or read, and only one thread. Its
 * figures show the limit that the machine and the client set.
 *
 * <p>A follower has the argument PORT. The leader has PORT and the ports of its followers, and also
 * answers route queries. Each writes the file {@code log} in its working folder.
 */
public final class Floor {

  /** A connection. Its buffers grow with the frames that the client has in flight. */
  private static final class Client {
    final SocketChannel socket;
    ByteBuffer in = ByteBuffer.allocateDirect(FIRST_BUFFER_BYTES);
    ByteBuffer out = ByteBuffer.allocateDirect(FIRST_BUFFER_BYTES);

    Client(SocketChannel socket) {
      this.socket = socket;
    }
  }

  /** A send that is answered when the log is confirmed up to {@code end}. */
  private record Pending(Client client, int opaque, long end) {}

  private static final int GET_ROUTE = 105;
  private static final int SEND = 310;
  private static final int SEND_BATCH = 320;
  private static final int FIRST_BUFFER_BYTES = 1 << 20;
  private static final int FOLLOWER_BUFFER_BYTES = 8 << 20;
  private static final int HEADER_LENGTH_MASK = 0xffffff;
  private static final byte[] NO_BODY = {};
  private static final String STORED =
      "\"msgId\":\"7F00000100004DA40000000000000000\",\"queueId\":\"0\",\"queueOffset\":\"0\"";
  private static final String ROUTE =
      """
      {"brokerDatas":[{"brokerAddrs":{"0":"127.0.0.1:%s"},"brokerName":"floor","cluster":"floor"}],
       "queueDatas":[{"brokerName":"floor","perm":6,"readQueueNums":8,"topicSysFlag":0,"writeQueueNums":8}]}
      """;

  private final FileChannel log;
  private final byte[] route;
  private final List<SocketChannel> followers = new ArrayList<>();
  private final Queue<Pending> pending = new ArrayDeque<>();
  private final Set<Client> answered = new HashSet<>();
  private ByteBuffer batch = ByteBuffer.allocateDirect(FIRST_BUFFER_BYTES);
  private long writtenBytes;
  private long confirmedBytes;

  private Floor(FileChannel log, String port) {
    this.log = log;
    this.route = ROUTE.formatted(port).getBytes(StandardCharsets.UTF_8);
  }

  public static void main(String[] ports) throws IOException {
    var log = FileChannel.open(Path.of("log"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    var listener = ServerSocketChannel.open().bind(address(ports[0]), 1_024);
    if (ports.length > 1) {
      new Floor(log, ports[0]).lead(listener, List.of(ports).subList(1, ports.length));
    }
    // The first connection only checks whether this process listens.
    while (true) {
      follow(listener.accept().setOption(StandardSocketOptions.TCP_NODELAY, true), log);
    }
  }

  /** Appends whatever has arrived, syncs it, and confirms the length of the log. */
  private static void follow(SocketChannel leader, FileChannel log) throws IOException {
    ByteBuffer in = ByteBuffer.allocateDirect(FOLLOWER_BUFFER_BYTES);
    ByteBuffer length = ByteBuffer.allocateDirect(Long.BYTES);
    try (leader) {
      while (leader.read(in.clear()) > 0) {
        for (in.flip(); in.hasRemaining(); ) {
          log.write(in);
        }
        log.force(false);
        leader.write(length.clear().putLong(log.position()).flip());
      }
    }
  }

  private void lead(ServerSocketChannel listener, List<String> followerPorts) throws IOException {
    Selector selector = Selector.open();
    for (String port : followerPorts) {
      SocketChannel follower = SocketChannel.open(address(port));
      followers.add(follower);
      register(follower, selector, ByteBuffer.allocateDirect(FIRST_BUFFER_BYTES));
    }
    listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
    while (true) {
      selector.select();
      for (SelectionKey key : selector.selectedKeys()) {
        if (key.attachment() instanceof Client client) {
          read(client);
        } else if (key.attachment() instanceof ByteBuffer lengths) {
          readConfirmations((SocketChannel) key.channel(), lengths);
        } else {
          SocketChannel socket = listener.accept();
          register(socket, selector, new Client(socket));
        }
      }
      selector.selectedKeys().clear();
      answerConfirmed();
      // Only one batch is in flight, so the load forms the batches.
      if (batch.position() > 0 && confirmedBytes == writtenBytes) {
        replicate();
      }
    }
  }

  private void read(Client client) throws IOException {
    client.in = withSpace(client.in, 1);
    ByteBuffer in = client.in;
    try {
      if (client.socket.read(in) < 0) {
        client.socket.close();
      }
    } catch (IOException e) {
      client.socket.close();
    }
    in.flip();
    while (in.remaining() >= Integer.BYTES
        && in.remaining() >= Integer.BYTES + in.getInt(in.position())) {
      ByteBuffer frame = in.slice(in.position(), Integer.BYTES + in.getInt(in.position()));
      in.position(in.position() + frame.remaining());
      take(client, frame);
    }
    in.compact();
  }

  private void take(Client client, ByteBuffer frame) {
    var header = new byte[frame.getInt(Integer.BYTES) & HEADER_LENGTH_MASK];
    frame.get(2 * Integer.BYTES, header);
    var json = new String(header, StandardCharsets.ISO_8859_1);
    int code = number(json, "\"code\":");
    int opaque = number(json, "\"opaque\":");
    if (code == SEND || code == SEND_BATCH) {
      batch = withSpace(batch, frame.remaining()).put(frame);
      pending.add(new Pending(client, opaque, writtenBytes + batch.position()));
    } else {
      answer(client, opaque, "", code == GET_ROUTE ? route : NO_BODY);
    }
  }

  private void readConfirmations(SocketChannel follower, ByteBuffer lengths) throws IOException {
    if (follower.read(lengths) < 0) {
      throw new IOException("a follower has ended");
    }
    for (lengths.flip(); lengths.remaining() >= Long.BYTES; ) {
      confirmedBytes = Math.max(confirmedBytes, lengths.getLong());
    }
    lengths.compact();
  }

  /** The leader's sync ends before it reads a confirmation, so one follower makes the majority. */
  private void replicate() throws IOException {
    batch.flip();
    for (SocketChannel follower : followers) {
      for (batch.rewind(); batch.hasRemaining(); ) {
        follower.write(batch);
      }
    }
    for (batch.rewind(); batch.hasRemaining(); ) {
      log.write(batch);
    }
    log.force(false);
    writtenBytes += batch.limit();
    batch.clear();
  }

  private void answerConfirmed() throws IOException {
    while (!pending.isEmpty() && pending.peek().end <= confirmedBytes) {
      Pending send = pending.remove();
      answer(send.client, send.opaque, STORED, NO_BODY);
    }
    for (Client client : answered) {
      try {
        for (client.out.flip(); client.out.hasRemaining(); ) {
          client.socket.write(client.out);
        }
      } catch (IOException e) {
        client.socket.close();
      }
      client.out.clear();
    }
    answered.clear();
  }

  private void answer(Client client, int opaque, String fields, byte[] body) {
    String json =
        "{\"code\":0,\"extFields\":{"
            + fields
            + "},\"flag\":1,\"language\":\"JAVA\",\"opaque\":"
            + opaque
            + ",\"version\":475}";
    byte[] header = json.getBytes(StandardCharsets.ISO_8859_1);
    int length = Integer.BYTES + header.length + body.length;
    client.out = withSpace(client.out, Integer.BYTES + length);
    client.out.putInt(length).putInt(header.length).put(header).put(body);
    answered.add(client);
  }

  private static int number(String json, String field) {
    int number = 0;
    for (int i = json.indexOf(field) + field.length(); Character.isDigit(json.charAt(i)); i++) {
      number = number * 10 + json.charAt(i) - '0';
    }
    return number;
  }

  private static ByteBuffer withSpace(ByteBuffer buffer, int bytes) {
    return buffer.remaining() >= bytes
        ? buffer
        : ByteBuffer.allocateDirect(2 * (buffer.position() + bytes)).put(buffer.flip());
  }

  private static void register(SocketChannel socket, Selector selector, Object state)
      throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
    socket.register(selector, SelectionKey.OP_READ, state);
  }

  private static InetSocketAddress address(String port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
  }
}
