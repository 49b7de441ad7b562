package io.keelmq.broker.serve.remoting.send;

import io.keelmq.broker.serve.api.GrpcServers;
import io.keelmq.broker.serve.publish.BrokerProducers;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.remoting.Handlers;
import io.keelmq.remoting.RequestCode;
import java.util.List;

/** Everything that a broker does for Remoting producers. Thread-safe. */
public final class RemotingSends {

  private final Inflation inflation;
  private final ProducerGroupChecks checks;
  private final SendFrameHandler sends;
  private final PendingHandler pending;
  private final ReplyHandler replies;
  private final ConnectedProducersService service;

  /**
   * @param originId random, not 0, unique to this process
   */
  public RemotingSends(
      RemotingContext context, BrokerProducers producers, ClientDirectory members, long originId) {
    var origins = new Origins(originId);
    this.inflation = new Inflation(context.port().batches(), context.port().scheduler());
    this.checks = new ProducerGroupChecks(context, members);
    this.sends =
        new SendFrameHandler(
            context, producers, new SendTopics(context, origins), inflation, checks);
    this.pending = new PendingHandler(context, origins);
    this.replies = new ReplyHandler(context, members, sends);
    this.service = new ConnectedProducersService(context, checks);
  }

  public void addTo(Handlers handlers) {
    handlers
        .add(RequestCode.SEND, sends)
        .add(RequestCode.SEND_SHORT, sends)
        .add(RequestCode.SEND_BATCH, sends)
        .add(RequestCode.SEND_REPLY, replies)
        .add(RequestCode.SEND_REPLY_SHORT, replies)
        .add(RequestCode.END_TRANSACTION, pending::endTransaction)
        .add(RequestCode.RECALL, pending::recall);
  }

  /** Serves other brokers, and takes the checks of each broker group. */
  public void addTo(GrpcServers servers) {
    servers.addService(service.bindService());
    servers.add(group -> {
      group.checks().setProducerGroups(checks);
      return List::of;
    });
  }

  public void close() {
    inflation.close();
  }
}
