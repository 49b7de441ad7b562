package io.keelmq.broker.replica.jraft;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelException;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The socket of a Raft connection, to which any thread writes by itself. Netty would pass each
 * frame to the event loop, and waking that thread costs more than the write. The loop writes only
 * what the socket does not take at once, and everything that TLS encrypts.
 *
 * <p>It is a socket of the JDK, because those allow a write while another thread closes them.
 *
 * <p>Thread-safe; no call blocks.
 */
final class RaftSocket extends NioSocketChannel {

  private static final Logger LOG = LoggerFactory.getLogger(RaftSocket.class);

  /**
   * More than is ever in flight to a peer, see {@link RaftMemory}. A peer that leaves this much
   * unread loses its connection.
   */
  static final int MOST_UNSENT_BYTES = 32 << 20;

  /** The objects with which Netty queues a frame. */
  private static final int QUEUED_FRAME_BYTES = 256;

  private static final int MOST_READ_BYTES = 512 << 10;

  /**
   * Many threads write frames, and Netty's standard pool would keep chunks and caches for each.
   * This one has two arenas with chunks of 4 MiB, and no caches.
   */
  static final ByteBufAllocator BUFFERS =
      new PooledByteBufAllocator(true, 1, 2, 8_192, 9, 0, 0, false);

  /** Guards the count, and keeps the frames in the order of the calls. */
  private final Object writing = new Object();

  /** The frames that the loop has not written completely. No other thread writes meanwhile. */
  private long unsentBytes;

  /** Accepts connections as sockets of this class. */
  static final class Listener extends NioServerSocketChannel {
    @Override
    protected int doReadMessages(List<Object> accepted) throws IOException {
      SocketChannel socket = javaChannel().accept();
      if (socket == null) {
        return 0;
      }
      accepted.add(new RaftSocket(this, socket));
      return 1;
    }
  }

  RaftSocket() {}

  private RaftSocket(Channel listener, SocketChannel accepted) {
    super(listener, accepted);
  }

  /** Adds the decoder of frames, behind the handlers that the pipeline has. Call it once. */
  void readFrames() {
    config()
        .setAllocator(BUFFERS)
        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(64, 2_048, MOST_READ_BYTES));
    pipeline().addLast(new RaftFrames());
  }

  boolean isEncrypted() {
    return pipeline().get(SslHandler.class) != null;
  }

  /** Sends a frame after all earlier ones, or closes the connection. Releases the frame. */
  void send(ByteBuf frame) {
    synchronized (writing) {
      if (unsentBytes == 0 && !isEncrypted() && writeHere(frame)) {
        frame.release();
        return;
      }
      // The whole frame stays in memory until its last byte is written.
      long bytes = (long) frame.capacity() + QUEUED_FRAME_BYTES;
      unsentBytes += bytes;
      if (unsentBytes <= MOST_UNSENT_BYTES && writeLater(frame, bytes)) {
        return;
      }
    }
    frame.release();
    reset();
  }

  /** Returns whether the socket has taken the whole frame. */
  private boolean writeHere(ByteBuf frame) {
    try {
      frame.skipBytes(javaChannel().write(frame.nioBuffer()));
    } catch (IOException e) {
      LOG.trace("the loop will meet this error too, and close the connection", e);
    }
    return !frame.isReadable();
  }

  /** The loop's own thread uses a task too, or its frame would overtake those in the queue. */
  private boolean writeLater(ByteBuf frame, long bytes) {
    try {
      eventLoop()
          .execute(
              () -> writeAndFlush(frame).addListener(done -> written(done.isSuccess(), bytes)));
      return true;
    } catch (RejectedExecutionException e) {
      LOG.debug("the server has stopped", e);
      return false;
    }
  }

  private void written(boolean isComplete, long bytes) {
    if (isComplete) {
      synchronized (writing) {
        unsentBytes -= bytes;
      }
    } else {
      // The count stays, so that nothing follows a part of a frame.
      close();
    }
  }

  /** Closes the connection and discards unsent frames, which would arrive long after newer ones. */
  void reset() {
    try {
      config().setSoLinger(0);
    } catch (ChannelException e) {
      LOG.debug("the connection is closed already", e);
    }
    close();
  }
}
