package io.keelmq.broker.simulation.cluster;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.api.testing.FakeEntry;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.Place;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import java.util.HashMap;
import java.util.Map;

/** Reports to the model what one broker group stores, when the first of its replicas applies it. */
final class StoredMessages {

  private final Model model;
  private final Map<BodyAddress, Sent> byAddress = new HashMap<>();
  private long reportedIndex;

  StoredMessages(Model model) {
    this.model = model;
  }

  void restored(long index) {
    reportedIndex = index;
  }

  void applied(long index, FakeEntry entry, Outcome outcome) {
    if (index <= reportedIndex) {
      return;
    }
    reportedIndex = index;
    if (entry.command().command().hasSendMessages()
        && outcome.reply() instanceof Reply.Stored stored
        && !stored.duplicate()) {
      for (int i = 0; i < entry.command().runs().size(); i++) {
        Run run = entry.command().runs().get(i);
        long offset = stored.firstOffsets().get(i);
        for (Sent message :
            model.parse(ByteString.copyFrom(entry.bytes().slice(run.position(), run.bytes())))) {
          model.stored(message, new Place(stored.queues().get(i), offset++));
          byAddress.put(new BodyAddress(index, run.position()), message);
        }
      }
    }
    for (Effect effect : outcome.effects()) {
      if (effect instanceof Effect.HeldEnded ended) {
        model.ended(byAddress.get(ended.held().run().address()), ended.ending());
      }
    }
  }
}
