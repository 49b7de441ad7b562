package io.keelmq.bench.size;

import com.google.protobuf.ByteString;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.keelmq.local.Node;
import io.keelmq.local.wire.RemotingFrames;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The frames that the push consumer of RocketMQ's Java client 4.9 sends to its broker, at its
 * intervals. Owned by its loop.
 */
final class RemotingConsumer implements PlainConsumer {

  private static final int COMMIT_SECONDS = 5;
  private static final int REBALANCE_SECONDS = 20;
  private static final int HEARTBEAT_SECONDS = 30;
  private static final int TIMEOUT_SECONDS = 30;
  private static final int AFTER_FAILURE_SECONDS = 3;
  private static final int HAS_COMMIT = 1;
  private static final int MAY_WAIT = 2;

  /** Where a stored message with IPv4 hosts has the length of its body. */
  private static final int BODY_LENGTH_AT = 84;

  private static final Set<Integer> RESULTS =
      Set.of(
          ResponseCode.SUCCESS.number(),
          ResponseCode.NOTHING_NEW.number(),
          ResponseCode.NOTHING_MATCHED.number(),
          ResponseCode.NOT_FOUND.number());

  private final Setup setup;
  private final List<String> topics;
  private final List<PulledQueue> queues = new ArrayList<>();
  private final Map<Integer, CompletableFuture<Frame>> open = new HashMap<>();
  private ChannelFuture connection;
  private int connections;
  private int lastNumber;

  RemotingConsumer(Setup setup) {
    this.setup = setup;
    this.topics = List.of(setup.topic(), "%RETRY%" + setup.group());
  }

  @Override
  public void start() {
    IntStream.range(0, Trial.QUEUES).forEach(id -> queues.add(new PulledQueue(topics.get(0), id)));
    queues.add(new PulledQueue(topics.get(1), 0));
    join();
  }

  private void join() {
    call(RequestCode.HEARTBEAT, Map.of(), heartbeat(), answer -> begin(), this::join);
  }

  private void begin() {
    queues.forEach(PulledQueue::findOffset);
    setup.every(COMMIT_SECONDS, () -> queues.forEach(PulledQueue::commit));
    setup.every(
        HEARTBEAT_SECONDS,
        () -> call(RequestCode.HEARTBEAT, Map.of(), heartbeat(), answer -> {}, () -> {}));
    setup.every(REBALANCE_SECONDS, () -> topics.forEach(topic -> listMembers()));
  }

  private void listMembers() {
    call(
        RequestCode.LIST_MEMBERS,
        Map.of("consumerGroup", setup.group()),
        "",
        answer -> {},
        () -> {});
  }

  private String heartbeat() {
    return RemotingFrames.heartbeat(setup.group(), topics);
  }

  private void call(
      RequestCode code,
      Map<String, String> fields,
      String body,
      Consumer<Frame> then,
      Runnable afterFailure) {
    int number = ++lastNumber;
    var response = new CompletableFuture<Frame>();
    open.put(number, response);
    Future<?> timeout =
        setup
            .loop()
            .schedule(
                () -> response.completeExceptionally(new IOException("no answer")),
                TIMEOUT_SECONDS,
                TimeUnit.SECONDS);
    var unused =
        response.whenComplete(
            (answer, failure) -> {
              open.remove(number);
              timeout.cancel(false);
              if (failure == null && RESULTS.contains(answer.code())) {
                then.accept(answer);
              } else {
                setup
                    .failures()
                    .accept(
                        code
                            + ": "
                            + (failure == null ? answer.code() + " " + answer.remark() : failure));
                var unusedRetry =
                    setup.loop().schedule(afterFailure, AFTER_FAILURE_SECONDS, TimeUnit.SECONDS);
              }
            });
    write(Frame.Kind.REQUEST, code, number, fields, body);
  }

  private void write(
      Frame.Kind kind, RequestCode code, int number, Map<String, String> fields, String body) {
    if (connection == null || !connection.channel().isOpen()) {
      connect();
    }
    var frame =
        new Frame(
            Frame.Encoding.JSON,
            kind,
            code.number(),
            "JAVA",
            FrameCodec.SERVER_VERSION,
            number,
            "",
            fields,
            ByteString.copyFromUtf8(body));
    Channel channel = connection.channel();
    var unused =
        connection.addListener(
            connected ->
                channel.writeAndFlush(
                    Unpooled.wrappedBuffer(FrameCodec.encode(frame).toByteArray())));
  }

  private void connect() {
    Node broker = setup.brokers().get(connections++ % setup.brokers().size());
    connection =
        new Bootstrap()
            .group(setup.loop())
            .channel(NioSocketChannel.class)
            .handler(new Responses())
            .connect(broker.host(), broker.clientPort());
    var unused =
        connection
            .channel()
            .closeFuture()
            .addListener(
                closed -> {
                  var failure = new IOException("the connection has closed");
                  List.copyOf(open.values()).forEach(call -> call.completeExceptionally(failure));
                });
  }

  private final class Responses extends ByteToMessageDecoder {
    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() < Integer.BYTES) {
        return;
      }
      int length = Integer.BYTES + in.getInt(in.readerIndex());
      if (in.readableBytes() >= length) {
        Frame frame = FrameCodec.decode(ByteString.copyFrom(in.readSlice(length).nioBuffer()));
        if (frame.kind() == Frame.Kind.RESPONSE) {
          Optional.ofNullable(open.get(frame.number())).ifPresent(call -> call.complete(frame));
        } else if (frame.code() == RequestCode.MEMBERS_CHANGED.number()) {
          topics.forEach(topic -> listMembers());
        }
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var unused = context.close();
    }
  }

  private final class PulledQueue {
    private final String topic;
    private final int id;

    /** Of the next message; -1 until the broker has named one. */
    private long offset = -1;

    PulledQueue(String topic, int id) {
      this.topic = topic;
      this.id = id;
    }

    void findOffset() {
      call(
          RequestCode.GET_OFFSET,
          fields(),
          "",
          answer -> pullFrom(answer.fields().getOrDefault("offset", "-1")),
          this::findOffset);
    }

    void commit() {
      if (offset >= 0) {
        write(Frame.Kind.ONEWAY, RequestCode.SET_OFFSET, ++lastNumber, fieldsWithCommit(), "");
      }
    }

    private void pullFrom(String next) {
      offset = Long.parseLong(next);
      pull();
    }

    private void pull() {
      Map<String, String> fields = fieldsWithCommit();
      fields.put("queueOffset", Long.toString(Math.max(0, offset)));
      fields.put("sysFlag", Integer.toString(offset > 0 ? MAY_WAIT | HAS_COMMIT : MAY_WAIT));
      fields.put("maxMsgNums", "32");
      fields.put("suspendTimeoutMillis", "15000");
      fields.put("subVersion", "1");
      fields.put("expressionType", "TAG");
      call(RequestCode.PULL, fields, "", this::pulled, this::pull);
    }

    private void pulled(Frame answer) {
      ByteBuffer messages = answer.body().asReadOnlyByteBuffer();
      for (int at = messages.position(); at < messages.limit(); at += messages.getInt(at)) {
        setup
            .bodies()
            .accept(
                messages.slice(
                    at + BODY_LENGTH_AT + Integer.BYTES, messages.getInt(at + BODY_LENGTH_AT)));
      }
      pullFrom(answer.fields().get("nextBeginOffset"));
    }

    private Map<String, String> fields() {
      return Map.of(
          "consumerGroup", setup.group(), "topic", topic, "queueId", Integer.toString(id));
    }

    private Map<String, String> fieldsWithCommit() {
      var fields = new HashMap<>(fields());
      fields.put("commitOffset", Long.toString(offset));
      return fields;
    }
  }
}
