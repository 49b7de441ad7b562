package io.keelmq.broker.serve.publish;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.serve.rpc.QuietSenders;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.v1.BatchReceipt;
import io.keelmq.v1.Code;
import io.keelmq.v1.OpenProducer;

/** Proposes a producer's batches to this replica's log. Immutable. */
final class LocalTarget implements PublishTarget {

  private final ServerContext context;

  private final OpenProducer producer;
  private final Answers answers;

  LocalTarget(ServerContext context, OpenProducer producer, Answers answers) {
    this.context = context;

    this.producer = producer;
    this.answers = answers;
  }

  @Override
  public void publish(PendingBatch batch, int copy) {
    CountedSend.propose(
        context,
        batch.command(context, producer),
        batch.records(),
        outcome -> report(batch, copy, outcome));
  }

  private void report(PendingBatch batch, int copy, ProposalOutcome outcome) {
    if (outcome instanceof ProposalOutcome.Applied applied) {
      answers.judged(batch, copy, receipt(applied.reply()));
    } else if (outcome instanceof ProposalOutcome.Unknown unknown) {
      answers.lost(batch, copy, unknown.message());
    } else {
      var notProposed = (ProposalOutcome.NotProposed) outcome;
      RpcError why = ReplyMapper.refusal(notProposed);
      switch (notProposed.reason()) {
        case NOT_LEADER, SHUTTING_DOWN -> answers.notTaken(batch, copy, why);
        case OVERLOADED -> answers.overloaded(batch, copy, why);
        case DISK_FULL, TOO_LARGE, FEATURE_LEVEL ->
            answers.judged(
                batch,
                copy,
                BatchReceipt.newBuilder().setCode(why.code()).setMessage(why.message()));
      }
    }
  }

  private BatchReceipt.Builder receipt(Reply reply) {
    if (reply instanceof Reply.Stored stored) {
      boolean shares =
          context.port().quietSenders().areBeside(context.group(), producer.getProducerId());
      return BatchReceipt.newBuilder()
          .setCode(Code.OK)
          .setPreferredBatchBytes(shares ? QuietSenders.BUSY_BATCH_BYTES : 0)
          .addAllFirstOffsets(stored.firstOffsets())
          .setDuplicate(stored.duplicate())
          .addAllHeldIds(
              stored.held().stream().map(id -> id.map(context::heldName).orElse("")).toList());
    }
    RpcError why =
        reply instanceof Reply.Rejected rejected
            ? ReplyMapper.refusal(rejected)
            : ReplyMapper.unexpected(reply);
    return BatchReceipt.newBuilder().setCode(why.code()).setMessage(why.message());
  }

  @Override
  public void close() {}
}
