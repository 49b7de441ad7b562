import java.util.TreeMap;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The scenario in which a connector, such as SeaTunnel's, looks up where its new group starts. */
final class Connector {
  private static final int NO_TOPIC = 17;

  private Connector() {}

  static void run(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    traffic.round("old");
    traffic.round("kept");
    scenario.ask("age");
    DefaultMQAdminExt admin = Mqadmin.library(scenario);
    var firsts = new TreeMap<Integer, Long>();
    admin
        .examineTopicStats(scenario.name())
        .getOffsetTable()
        .forEach((queue, range) -> firsts.put(queue.getQueueId(), range.getMinOffset()));

    var starts = new TreeMap<Integer, Long>();
    try {
      admin
          .examineConsumeStats(scenario.name(), scenario.name())
          .getOffsetTable()
          .forEach((queue, its) -> starts.put(queue.getQueueId(), its.getConsumerOffset()));
    } catch (MQClientException e) {
      if (e.getResponseCode() != NO_TOPIC) {
        throw e;
      }
      starts.putAll(firsts);
    }
    scenario.saw("queues", starts.keySet());
    scenario.saw("starts at the first messages", starts.equals(firsts));
  }
}
