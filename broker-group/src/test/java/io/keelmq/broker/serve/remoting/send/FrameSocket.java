package io.keelmq.broker.serve.remoting.send;

import com.google.protobuf.ByteString;
import io.keelmq.broker.simulation.cluster.MemoryConnection;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.FrameService;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.RemotingTestClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** The socket of a {@link RemotingTestClient} in virtual time. A read runs the world. */
public final class FrameSocket extends Socket {

  private final Host broker;
  private final FrameService service;
  private final BrokerEnd end;
  private final Queue<Byte> unread = new ArrayDeque<>();

  private FrameSocket(Host broker, FrameService service) {
    this.broker = broker;
    this.service = service;
    this.end = new BrokerEnd();
  }

  public static RemotingTestClient connect(Host broker, FrameService service) {
    try {
      return new RemotingTestClient(new FrameSocket(broker, service));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int oneByte) {
        throw new UnsupportedOperationException("expected a whole frame");
      }

      @Override
      public void write(byte[] bytes, int from, int count) {
        // As from a real socket, the body has an array of its own.
        ByteBuffer in = ByteBuffer.wrap(bytes, from, count);
        var prefix = FrameCodec.Prefix.of(in.getLong());
        byte[] header = new byte[prefix.headerBytes()];
        in.get(header);
        Frame frame = FrameCodec.decode(prefix.encoding(), header, ByteString.copyFrom(in));
        broker.next(() -> end.received(frame));
      }
    };
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() {
        broker.world().runUntil(() -> !unread.isEmpty());
        return Byte.toUnsignedInt(unread.remove());
      }

      @Override
      public int read(byte[] target, int from, int count) {
        target[from] = (byte) read();
        return 1;
      }
    };
  }

  /** Returns when the broker has noticed. */
  @Override
  public synchronized void close() throws IOException {
    super.close();
    end.close();
    broker.world().settle();
  }

  private final class BrokerEnd extends MemoryConnection {
    private final List<CompletableFuture<Answer>> calls = new ArrayList<>();

    BrokerEnd() {
      super(broker);
    }

    void received(Frame frame) {
      if (frame.kind() == Frame.Kind.RESPONSE) {
        calls
            .get(frame.number())
            .complete(new Answer(frame.code(), frame.remark(), frame.fields(), frame.body()));
        return;
      }
      service
          .serve(this, frame)
          .thenAccept(answer -> {
            if (frame.kind() == Frame.Kind.REQUEST && !answer.equals(Answer.SILENCE)) {
              send(Frame.Kind.RESPONSE, frame.number(), answer);
            }
          });
    }

    @Override
    public CompletableFuture<Answer> call(
        RequestCode code, Map<String, String> fields, ByteString body, Duration timeout) {
      var answer = new CompletableFuture<Answer>();
      send(Frame.Kind.REQUEST, calls.size(), new Answer(code.number(), "", fields, body));
      calls.add(answer);
      return answer;
    }

    @Override
    public boolean sendOneway(RequestCode code, Map<String, String> fields, ByteString body) {
      send(Frame.Kind.ONEWAY, 0, new Answer(code.number(), "", fields, body));
      return isWritable();
    }

    @Override
    public void close() {
      broker.next(this::ended);
    }

    private void send(Frame.Kind kind, int number, Answer content) {
      var frame =
          new Frame(
              Frame.Encoding.BINARY,
              kind,
              content.code(),
              "JAVA",
              FrameCodec.SERVER_VERSION,
              number,
              content.remark(),
              content.fields(),
              content.body());
      broker.world().note(broker.name(), content);
      FrameCodec.encode(frame).forEach(unread::add);
    }
  }
}
