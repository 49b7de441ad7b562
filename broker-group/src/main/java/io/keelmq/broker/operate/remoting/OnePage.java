package io.keelmq.broker.operate.remoting;

import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingJson;
import java.util.Map;

/**
 * A table of settings, for tools that read it page by page. The first page has all of it, so no
 * change can come between two pages. A table that exceeds a frame is refused.
 */
final class OnePage {

  private OnePage() {}

  /**
   * @param member of the body, for the table
   * @param totalField of the response, for the number of rows
   */
  static Answer of(String member, String totalField, RemotingJson table) {
    var version = new RemotingJson().put("counter", 0).put("stateVersion", 0).put("timestamp", 0);
    return Answer.OK
        .withFields(Map.of(totalField, Integer.toString(table.names().size())))
        .withBody(new RemotingJson().put("dataVersion", version).put(member, table).bytes());
  }
}
