package io.keelmq.broker.serve.offsets;

import io.keelmq.v1.GetPositionResponse;
import java.util.OptionalLong;

/** Reads the positions that {@link OffsetCalls} returns. */
public final class Positions {
  private Positions() {}

  public static OptionalLong committed(GetPositionResponse position) {
    return position.hasCommittedOffset()
        ? OptionalLong.of(position.getCommittedOffset())
        : OptionalLong.empty();
  }
}
