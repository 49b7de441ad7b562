package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.keelmq.fuzz.Fuzz;
import java.net.ProtocolException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Frames of the Raft port, through {@link RaftFrames}. */
class FrameFuzzTest {

  @Test
  void decodesOrRefusesFrames() {
    RaftProperties.ensure();
    var entries =
        AppendEntriesRequest.newBuilder()
            .setGroupId("g0")
            .setServerId("a:1")
            .setPeerId("b:1")
            .setTerm(2)
            .setPrevLogTerm(1)
            .setPrevLogIndex(6)
            .setCommittedIndex(5)
            .setData(ByteString.copyFromUtf8("entry"));
    var stored = AppendEntriesResponse.newBuilder().setTerm(2).setSuccess(true);

    Fuzz.of(
            List.of(
                bytes(RaftFrames.request(7, entries.build(), 1_000)),
                bytes(RaftFrames.answer(7, stored.build()))))
        .refusing(ProtocolException.class, InvalidProtocolBufferException.class)
        .bytes(frame -> RaftFrames.read(Unpooled.wrappedBuffer(frame)).isPresent());
  }

  private static byte[] bytes(ByteBuf frame) {
    byte[] bytes = ByteBufUtil.getBytes(frame);
    frame.release();
    return bytes;
  }
}
