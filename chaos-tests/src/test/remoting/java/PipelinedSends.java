import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.exception.RemotingException;

/** Sends bursts of messages to one queue without waiting for their receipts. For one thread. */
final class PipelinedSends {
  private static final int BURST = 16;
  private static final long FAILED = -1;

  private final DefaultMQProducer producer;
  private final String topic;
  private List<MessageQueue> queues = List.of();

  /**
   * @param producer not started yet
   */
  PipelinedSends(DefaultMQProducer producer, String topic) {
    this.producer = producer;
    this.topic = topic;
    // The client's own threads and retries would change the order.
    producer.setAsyncSenderExecutor(Executors.newSingleThreadExecutor());
    producer.setRetryTimesWhenSendAsyncFailed(0);
  }

  void burst(int number) throws InterruptedException {
    try {
      queues = queues.isEmpty() ? producer.fetchPublishMessageQueues(topic) : queues;
    } catch (MQClientException withoutRoute) {
      return;
    }
    MessageQueue queue = queues.get(number % queues.size());
    String address = addressOf(queue);
    var offsets = new ArrayList<CompletableFuture<Long>>();
    for (int i = 0; i < BURST; i++) {
      offsets.add(send(key(number, i), queue));
    }
    offsets.forEach(CompletableFuture::join);
    // Two connections have no order among each other.
    boolean usedOneAddress = address.equals(addressOf(queue));
    for (int i = 0; i < BURST; i++) {
      long offset = offsets.get(i).join();
      if (offset != FAILED) {
        String series = usedOneAddress ? Integer.toString(number) : key(number, i);
        System.out.println(String.join("\t", "pipelined", series, key(number, i), "" + offset));
      }
    }
  }

  private static String key(int burst, int index) {
    return "pipelined-" + burst + "-" + index;
  }

  // The name that replaces the deprecated one is not in all versions.
  @SuppressWarnings("deprecation")
  private String addressOf(MessageQueue queue) {
    var client = producer.getDefaultMQProducerImpl().getmQClientFactory();
    return String.valueOf(client.findBrokerAddressInPublish(queue.getBrokerName()));
  }

  private CompletableFuture<Long> send(String key, MessageQueue queue) throws InterruptedException {
    var offset = new CompletableFuture<Long>();
    var callback =
        new SendCallback() {
          @Override
          public void onSuccess(SendResult sent) {
            offset.complete(sent.getQueueOffset());
          }

          @Override
          public void onException(Throwable failure) {
            offset.complete(FAILED);
          }
        };
    try {
      producer.send(new Message(topic, key.getBytes(StandardCharsets.UTF_8)), queue, callback);
    } catch (MQClientException | RemotingException e) {
      offset.complete(FAILED);
    }
    return offset;
  }
}
