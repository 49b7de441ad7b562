package io.keelmq.client.consume;

import io.keelmq.client.route.Channels;
import io.keelmq.client.route.ClientLoop;
import io.keelmq.client.route.LeaderRouting;
import io.keelmq.client.route.PacedStream;
import io.keelmq.v1.CloseConsumer;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Credit;
import io.keelmq.v1.OpenConsumer;
import io.keelmq.v1.Settle;
import io.keelmq.v1.StreamsGrpc;

/** The requests of one Consume call to one replica. Owned by the loop. */
final class ConsumeStream extends PacedStream<ConsumeRequest, ConsumeResponse> {

  private static final int RESPONSES_ASKED_FOR = 16;

  ConsumeStream(
      ClientLoop loop,
      Channels channels,
      LeaderRouting.Target target,
      Events<ConsumeResponse> events) {
    super(loop, channels, target, StreamsGrpc.getConsumeMethod(), RESPONSES_ASKED_FOR, events);
  }

  void open(OpenConsumer open) {
    start(ConsumeRequest.newBuilder().setOpen(open).build());
  }

  void give(int credit) {
    send(ConsumeRequest.newBuilder().setCredit(Credit.newBuilder().setMessages(credit)).build());
  }

  void settle(Settle settle) {
    send(ConsumeRequest.newBuilder().setSettle(settle).build());
  }

  /** Releases unsettled messages; the broker then ends the stream. */
  void closeConsumer() {
    send(ConsumeRequest.newBuilder().setClose(CloseConsumer.getDefaultInstance()).build());
    halfClose();
  }
}
