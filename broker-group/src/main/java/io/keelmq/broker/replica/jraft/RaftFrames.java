package io.keelmq.broker.replica.jraft;

import com.alipay.remoting.CommandDecoder;
import com.alipay.remoting.CommandEncoder;
import com.alipay.remoting.CommandFactory;
import com.alipay.remoting.CommandHandler;
import com.alipay.remoting.ExtendedNettyChannelHandler;
import com.alipay.remoting.HeartbeatTrigger;
import com.alipay.remoting.Protocol;
import com.alipay.remoting.ProtocolManager;
import com.alipay.remoting.RemotingCommand;
import com.alipay.remoting.RemotingContext;
import com.alipay.remoting.codec.AbstractBatchDecoder;
import com.alipay.remoting.exception.CodecException;
import com.alipay.remoting.rpc.RpcRemoting;
import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocol;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.remoting.rpc.protocol.RpcResponseProcessor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;

/**
 * Refuses frames that no member sends, before Bolt allocates memory for the announced lengths.
 *
 * <p>Bolt (1.6.12, {@code RpcCommandDecoder}) trusts the lengths in a frame's header. A frame of 30
 * bytes that announces 2 GiB overflows the sum of the lengths, makes Bolt allocate an array of 2
 * GiB, and ends the process with an OutOfMemoryError. Any client that reaches the Raft port could
 * stop a whole group this way. This class closes such a connection. Bolt's protocols are shared by
 * the whole process, so these are too; stateless.
 *
 * <p>Bolt also passes each answer to a thread of its own, which only passes it to the thread that
 * waits for it. Here the connection's thread does that, which saves a change of threads for each
 * heartbeat and each batch of entries.
 */
final class RaftFrames {

  /** More than the largest entry, and than a batch of smaller ones, including their overhead. */
  static final int MAX_CONTENT_BYTES = 16 << 20;

  private static final byte RESPONSE = 0;

  static {
    try {
      // This class registers Bolt's protocols when it is initialized, and would not replace ours.
      Class.forName(RpcRemoting.class.getName());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
    bound(RpcProtocol.PROTOCOL_CODE, 0);
    bound(RpcProtocolV2.PROTOCOL_CODE, 2);
  }

  private RaftFrames() {}

  /** Call this before the first connection; the work is done once. */
  static void ensure() {
    // The static initializer has run.
  }

  /**
   * @param extra how many bytes longer the header of this protocol is than that of version 1
   */
  private static void bound(byte code, int extra) {
    Protocol protocol = ProtocolManager.unRegisterProtocol(code);
    protocol
        .getCommandHandler()
        .registerProcessor(RpcCommandCode.RPC_RESPONSE, new DirectAnswers());
    ProtocolManager.registerProtocol(
        new Bounded(protocol, new Decoder(protocol.getDecoder(), extra)), code);
  }

  /** Reads large frames in few pieces, and joins the pieces without copying them. */
  static final class LargeReads implements ExtendedNettyChannelHandler {

    private static final int MOST_BYTES = 512 << 10;

    private final Supplier<List<ChannelHandler>> first;

    /**
     * @param first creates the handlers that see a connection's bytes before Bolt
     */
    LargeReads(Supplier<List<ChannelHandler>> first) {
      this.first = first;
    }

    @Override
    public List<ChannelHandler> frontChannelHandlers() {
      return first.get();
    }

    @Override
    public List<ChannelHandler> backChannelHandlers() {
      return List.of(
          new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
              channel
                  .config()
                  .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(64, 2_048, MOST_BYTES));
              AbstractBatchDecoder decoder = channel.pipeline().get(AbstractBatchDecoder.class);
              decoder.setCumulator(AbstractBatchDecoder.COMPOSITE_CUMULATOR);
              decoder.setDiscardAfterReads(1);
            }
          });
    }
  }

  private static final class DirectAnswers extends RpcResponseProcessor {
    @Override
    public void process(RemotingContext context, RemotingCommand answer, ExecutorService threads) {
      doProcess(context, answer);
    }
  }

  private record Bounded(Protocol bolt, CommandDecoder decoder) implements Protocol {
    @Override
    public CommandEncoder getEncoder() {
      return (context, command, out) ->
          SharedEntries.encode(bolt.getEncoder(), context, command, out);
    }

    @Override
    public CommandDecoder getDecoder() {
      return decoder;
    }

    @Override
    public HeartbeatTrigger getHeartbeatTrigger() {
      return bolt.getHeartbeatTrigger();
    }

    @Override
    public CommandHandler getCommandHandler() {
      return bolt.getCommandHandler();
    }

    @Override
    public CommandFactory getCommandFactory() {
      return bolt.getCommandFactory();
    }
  }

  /** Checks a frame's header as soon as it is complete, without moving the reader index. */
  private record Decoder(CommandDecoder bolt, int extra) implements CommandDecoder {

    @Override
    public void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
        throws Exception {
      requireBounded(in);
      bolt.decode(context, in, out);
    }

    private void requireBounded(ByteBuf in) throws CodecException {
      // Version 1: code, type. Version 2 has its version byte in between.
      int typeAt = extra == 0 ? 1 : 2;
      if (in.readableBytes() <= typeAt) {
        return;
      }
      int from = in.readerIndex();
      // A response has a status of 2 bytes where a request has a timeout of 4.
      int lengthsAt = (in.getByte(from + typeAt) == RESPONSE ? 12 : 14) + extra;
      if (in.readableBytes() < lengthsAt + 8) {
        return;
      }
      short name = in.getShort(from + lengthsAt);
      short header = in.getShort(from + lengthsAt + 2);
      int content = in.getInt(from + lengthsAt + 4);
      if (name < 0 || header < 0 || content < 0 || content > MAX_CONTENT_BYTES) {
        throw new CodecException(
            "a frame announces %d, %d and %d bytes, expected at most %d of content"
                .formatted(name, header, content, MAX_CONTENT_BYTES));
      }
    }
  }
}
