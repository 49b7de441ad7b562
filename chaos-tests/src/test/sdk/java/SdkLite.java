import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.ConsumeResultSuspend;
import org.apache.rocketmq.client.apis.consumer.LitePushConsumer;
import org.apache.rocketmq.client.apis.consumer.LiteSimpleConsumer;
import org.apache.rocketmq.client.apis.consumer.MessageListener;
import org.apache.rocketmq.client.apis.consumer.OffsetOption;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * The scenarios of README.md for lite topics, with the Java SDK from 5.2.1. Each prints what it
 * sees. The body of a message is its lite topic and its number there.
 */
final class SdkLite {

  private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration BUSY_MACHINE = Duration.ofSeconds(15);
  private static final Pattern CODE = Pattern.compile("response-code=(\\d+)");

  /** More than the attempts of the group. */
  private static final int SUSPENDS = 3;

  private final ClientConfiguration configuration;
  private final String scenario;
  private final String topic;
  private final Map<String, Integer> sent = new ConcurrentHashMap<>();
  private final Map<String, BlockingQueue<String>> got = new ConcurrentHashMap<>();
  private Producer producer;

  private interface Call {
    void run() throws ClientException;
  }

  private SdkLite(String endpoints, String prefix, String scenario) {
    this.configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(endpoints)
            .setRequestTimeout(BUSY_MACHINE)
            .enableSsl(false)
            .build();
    this.scenario = scenario;
    this.topic = prefix + "-" + scenario;
  }

  public static void main(String[] args) throws InterruptedException {
    var threads = new ArrayList<Thread>();
    for (String scenario : List.of(args).subList(2, args.length)) {
      threads.add(new Thread(new SdkLite(args[0], args[1], scenario)::run));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
    System.out.flush();
    // Closing a push consumer would wait for its polls.
    Runtime.getRuntime().halt(0);
  }

  private void run() {
    long start = System.nanoTime();
    try {
      producer =
          PROVIDER
              .newProducerBuilder()
              .setClientConfiguration(configuration)
              .setTopics(topic)
              .build();
      switch (scenario) {
        case "lite-order" -> order();
        case "lite-takeover" -> takeover();
        case "lite-suspend" -> suspend();
        case "lite-retry" -> retry();
        case "lite-start" -> start();
        case "lite-errors" -> errors();
        case "lite-simple" -> simple();
        default -> throw new IllegalArgumentException("unknown scenario");
      }
      System.out.println("PASS " + scenario + " " + (System.nanoTime() - start) / 1_000_000);
    } catch (Throwable e) {
      System.out.println("FAIL " + scenario + " " + e.toString().replaceAll("\\s+", " "));
      e.printStackTrace();
    }
  }

  // The scenarios.

  private void order() throws Exception {
    send("a", "b", "c", "a", "b", "c", "a");
    LitePushConsumer one = push("one");
    LitePushConsumer two = push("two");
    one.subscribeLite("a");
    one.subscribeLite("d");
    two.subscribeLite("b");
    saw("sent before the subscription", take("a", 3));
    send("d", "b", "d", "b");
    saw("sent after the subscription", take("d", 2));
    saw("another member", take("b", 4));
    one.unsubscribeLite("a");
    send("a", "d");
    saw("still subscribed", take("d", 1));
    two.subscribeLite("a");
    saw("the group continues", take("a", 1));
    saw("without a subscriber", deliveries("c"));
  }

  private void takeover() throws Exception {
    LitePushConsumer one = push("one");
    one.subscribeLite("a");
    one.subscribeLite("b");
    send("a");
    saw("before", take("a", 1));
    LitePushConsumer two = push("two");
    two.subscribeLite("a");
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (one.getLiteTopicSet().contains("a") && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
    send("a", "a", "b");
    saw("after", take("a", 2));
    saw("not taken over", take("b", 1));
    saw("subscriptions", one.getLiteTopicSet() + " and " + two.getLiteTopicSet());
  }

  private void suspend() throws Exception {
    send("a", "a", "a", "b", "b");
    var suspends = new AtomicInteger();
    LitePushConsumer one =
        push(
            "one",
            view -> {
              if (body(view).equals("b0")) {
                return ConsumeResultSuspend.of(Duration.ofHours(1));
              }
              return body(view).equals("a1") && suspends.getAndIncrement() < SUSPENDS
                  ? ConsumeResultSuspend.of(Duration.ofMillis(200))
                  : ConsumeResult.SUCCESS;
            });
    one.subscribeLite("b");
    saw("suspended for an hour", take("b", 1));
    one.subscribeLite("a");
    saw("suspended briefly", take("a", 3 + SUSPENDS));
    saw("during the hour", deliveries("b"));
  }

  private void retry() throws Exception {
    push("one", view -> body(view).equals("a0") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS)
        .subscribeLite("a");
    send("a");
    saw("attempts", take("a", 2));
    send("a");
    saw("after the last attempt", take("a", 1));
  }

  private void start() throws Exception {
    LitePushConsumer one = push("one");
    send("a", "b", "c", "a", "b", "c", "a", "b", "c");
    one.subscribeLite("a", OffsetOption.MAX_OFFSET);
    one.subscribeLite("b", OffsetOption.ofOffset(2));
    one.subscribeLite("c", OffsetOption.LAST_OFFSET);
    send("a", "b");
    saw("MAX", take("a", 1));
    saw("offset 2", take("b", 2));
    saw("LAST", take("c", 3));
    one.unsubscribeLite("a");
    push("two").subscribeLite("a", OffsetOption.MIN_OFFSET);
    saw("MIN", take("a", 4));
  }

  private void errors() throws Exception {
    saw("a name with a dot", outcome(() -> send("a.b")));
    saw("a name of 65 letters", outcome(() -> send("n".repeat(65))));
    saw("no name", outcome(() -> producer.send(message("body").build())));
    var views = new LinkedBlockingQueue<MessageView>();
    LitePushConsumer one =
        push(
            "one",
            view -> {
              views.add(view);
              return ConsumeResult.SUCCESS;
            });
    String longest = "n".repeat(64);
    one.subscribeLite(longest);
    producer.send(
        message("body")
            .setLiteTopic(longest)
            .setTag("t")
            .setKeys("k")
            .addProperty("p", "v")
            .build());
    MessageView view = next(views);
    saw("a name of 64 letters", view.getLiteTopic().map(String::length));
    saw(
        "its fields",
        List.of(
            view.getTopic(),
            view.getTag(),
            view.getKeys(),
            view.getProperties().get("p"),
            view.getMessageGroup()));
    for (String name : List.of("second", "third", "fourth")) {
      saw("a " + name + " subscription", outcome(() -> one.subscribeLite(name)));
    }
  }

  private void simple() throws Exception {
    send("a", "b", "a");
    LiteSimpleConsumer consumer =
        PROVIDER
            .newLiteSimpleConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(topic)
            .bindTopic(topic)
            .setAwaitDuration(Duration.ofSeconds(5))
            .build();
    consumer.subscribeLite("a");
    var seen = new ArrayList<String>();
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (seen.size() < 2 + SUSPENDS && System.nanoTime() < deadline) {
      for (MessageView view : consumer.receive(1, PATIENCE)) {
        seen.add(describe(view));
        if (seen.size() <= SUSPENDS) {
          consumer.changeInvisibleDuration(view, Duration.ofMillis(200));
        } else {
          consumer.changeInvisibleDuration(view, Duration.ofHours(1));
          consumer.ack(view);
        }
      }
    }
    saw("received", seen);
  }

  // Steps of the scenarios.

  private MessageBuilder message(String body) {
    return PROVIDER
        .newMessageBuilder()
        .setTopic(topic)
        .setBody(body.getBytes(StandardCharsets.UTF_8));
  }

  private void send(String... names) throws ClientException {
    for (String name : names) {
      int number = sent.merge(name, 1, Integer::sum) - 1;
      producer.send(message(name + number).setLiteTopic(name).build());
    }
  }

  private LitePushConsumer push(String member) throws ClientException {
    return push(member, view -> ConsumeResult.SUCCESS);
  }

  private LitePushConsumer push(String member, MessageListener listener) throws ClientException {
    return PROVIDER
        .newLitePushConsumerBuilder()
        .setClientConfiguration(configuration)
        .setConsumerGroup(topic)
        .bindTopic(topic)
        .setMessageListener(
            view -> {
              deliveries(view.getLiteTopic().orElse("")).add(describe(view) + " at " + member);
              return listener.consume(view);
            })
        .build();
  }

  private BlockingQueue<String> deliveries(String name) {
    return got.computeIfAbsent(name, same -> new LinkedBlockingQueue<>());
  }

  private List<String> take(String name, int count) throws InterruptedException {
    var taken = new ArrayList<String>();
    while (taken.size() < count) {
      taken.add(next(deliveries(name)));
    }
    return taken;
  }

  private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("no message within " + PATIENCE);
    }
    return next;
  }

  private static String outcome(Call call) {
    try {
      call.run();
      return "OK";
    } catch (ClientException | RuntimeException e) {
      Matcher code = CODE.matcher(e.toString());
      return e.getClass().getSimpleName() + (code.find() ? " " + code.group(1) : "");
    }
  }

  private static String describe(MessageView view) {
    int attempt = view.getDeliveryAttempt();
    return body(view) + (attempt == 1 ? "" : " (attempt " + attempt + ")");
  }

  private static String body(MessageView view) {
    return StandardCharsets.UTF_8.decode(view.getBody().duplicate()).toString();
  }

  private void saw(String what, Object value) {
    System.out.println("SAW " + scenario + " " + what + ": " + value);
  }
}
