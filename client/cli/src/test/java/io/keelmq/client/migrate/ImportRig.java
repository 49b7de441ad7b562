package io.keelmq.client.migrate;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.keelmq.client.Admin;
import io.keelmq.client.ConsumedMessage;
import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.migrate.copy.TargetQueue;
import io.keelmq.client.migrate.source.Pace;
import io.keelmq.client.migrate.source.SourceQueue;
import io.keelmq.embedded.KeelExtension;
import io.keelmq.testing.Progress;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.Message;
import io.keelmq.v1.QueueProgress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Imports from a {@link FakeSource} into an embedded broker, in virtual time. */
abstract class ImportRig implements Pace {
  static final SourceQueue A = new SourceQueue("orders", "a", 0);
  static final SourceQueue B = new SourceQueue("orders", "b", 0);

  @RegisterExtension static final KeelExtension KEEL = new KeelExtension();

  final RecordedReport report = new RecordedReport();

  /** The import's single calls to KeelMQ's brokers. */
  final List<String> calls = new CopyOnWriteArrayList<>();

  /** The calls for which this holds fail without effect. */
  volatile Predicate<String> fails = method -> false;

  FakeSource source;
  KeelClient client;
  private Duration elapsed = Duration.ZERO;

  @BeforeEach
  void connect() {
    client =
        KeelClient.builder()
            .endpoints(KEEL.endpoints())
            .withoutUser()
            .callTimeout(Duration.ofMinutes(1))
            .interceptor(
                new ClientInterceptor() {
                  @Override
                  public <Q, R> ClientCall<Q, R> interceptCall(
                      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                    if (method.getType() == MethodDescriptor.MethodType.UNARY
                        && method.getServiceName().matches(".*\\.(Admin|Inspect|Streams)")) {
                      calls.add(method.getBareMethodName());
                      if (fails.test(method.getBareMethodName())) {
                        return next.newCall(
                            method.toBuilder().setFullMethodName("planted/Failure").build(),
                            options);
                      }
                    }
                    return next.newCall(method, options);
                  }
                })
            .build();
    beginAgain();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  /** Empties KeelMQ. The source gets two empty queues that begin at offset 100. */
  void beginAgain() {
    admin()
        .consumerGroups()
        .forEach(group -> admin().deleteConsumerGroup(group.getConsumerGroup()));
    admin().topics().forEach(topic -> admin().deleteTopic(topic.getTopic()));
    source = new FakeSource();
    for (SourceQueue queue : List.of(A, B)) {
      source.queue(queue).first = 100;
      source.queue(queue).end = 100;
      source.queue(FakeSource.level(queue.broker()));
    }
  }

  /** Adds messages such as "a100" to both queues. */
  void fill(int count) {
    for (SourceQueue queue : List.of(A, B)) {
      for (int added = 0; added < count; added++) {
        source.add(queue, queue.broker() + source.queue(queue).end);
      }
    }
  }

  void commit(String group, long offset) {
    source.commit(group, A, offset);
    source.commit(group, B, offset);
  }

  Migration open(Migration.Mode mode, String... only) {
    return Migration.open(source.connect(), client, mode, List.of(only), report);
  }

  void run(Migration.Mode mode, String... only) throws IOException {
    report.clear();
    try (Migration migration = open(mode, only)) {
      new SingleImport(migration, this).run();
    }
  }

  /** Starts to follow, catches up, and ends. */
  void follow() throws IOException {
    try (Migration migration = open(Migration.Mode.FOLLOW)) {
      catchUp(started(migration));
    }
  }

  Follower started(Migration migration) throws IOException {
    var follower = new Follower(migration, this);
    follower.start();
    return follower;
  }

  /** Offsets follow the copies by one survey. */
  void catchUp(Follower follower) throws IOException {
    for (int idle = 0; idle < 2; ) {
      pause(Follower.SURVEY_INTERVAL);
      idle += follower.round() ? 0 : 1;
    }
  }

  static Admin admin() {
    return KEEL.client().admin();
  }

  static void send(int queue, String text) {
    send(
        queue,
        Message.newBuilder().setMessageId(text).setBody(ByteString.copyFromUtf8(text)).build());
  }

  static void send(int queue, Message message) {
    admin().sendOnce(UUID.randomUUID().toString(), "orders", OptionalInt.of(queue), message).join();
  }

  static List<FoundMessage> find(FindMessagesRequest.Builder request) {
    return KEEL.client()
        .inspector()
        .findAll(request.setMax(1_000).build(), soFar -> true)
        .getMessagesList();
  }

  /** With spaces between them. */
  static String bodies(String topic, int queue) {
    return find(TargetQueue.from(topic, queue, 0)).stream()
        .map(found -> found.getMessage().getBody().toStringUtf8())
        .collect(Collectors.joining(" "));
  }

  static Map<Integer, Long> offsets(String group) {
    return admin().offsets(group, "orders").offsets();
  }

  /** Acknowledges so many messages, and returns them sorted, as "body/attempt". */
  static List<String> consume(String group, int count) {
    var got = new ArrayList<String>();
    try (Consumer consumer = KEEL.client().consumer().group(group).topic("orders").open()) {
      Progress.untilEquals(
          count,
          () -> {
            for (ConsumedMessage message : consumer.receive(100, Duration.ZERO)) {
              got.add(message.message().getBody().toStringUtf8() + "/" + message.attempt());
              message.ack().join();
            }
            return got.size();
          });
    }
    return got.stream().sorted().toList();
  }

  static long lag(String group) {
    return admin().describeConsumerGroup(group).getQueuesList().stream()
        .mapToLong(QueueProgress::getLag)
        .sum();
  }

  @Override
  public synchronized Duration elapsed() {
    return elapsed;
  }

  @Override
  public synchronized void pause(Duration time) {
    elapsed = elapsed.plus(time);
  }

  @Override
  public boolean isStopped() {
    return false;
  }
}
