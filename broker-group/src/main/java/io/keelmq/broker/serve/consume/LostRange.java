package io.keelmq.broker.serve.consume;

import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.v1.Trimmed;
import java.util.Optional;

/**
 * The range of a queue that retention removed before its consumer group had consumed it. Kept until
 * it is reported.
 */
final class LostRange {

  private Optional<Trimmed> unreported = Optional.empty();

  /**
   * @param wantedOffset the first lost offset
   * @param firstOffset the first retained offset
   */
  void add(QueueHoles holes, long wantedOffset, long firstOffset) {
    long first = holes.skip(wantedOffset);
    if (first < firstOffset) {
      long from = unreported.map(range -> Math.min(range.getWantedOffset(), first)).orElse(first);
      unreported = Optional.of(ReplyMapper.trimmed(holes, from, firstOffset).build());
    }
  }

  /** Returns the range that was not reported yet, and marks it as reported. */
  Optional<Trimmed> take() {
    Optional<Trimmed> reported = unreported;
    unreported = Optional.empty();
    return reported;
  }
}
