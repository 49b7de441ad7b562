package io.keelmq.bench.stress;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.common.Daemons;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.util.ArrayList;
import java.util.List;

/**
 * Callers at the leader that send one message per call, each with its own connection. A refused
 * message is sent again with the same ID.
 */
final class UnaryCallers implements Load {

  /** How a caller sends. */
  enum Protocol {
    KEELMQ,
    GRPC_SDK,
    REMOTING
  }

  private static final String TOPIC = "unary";
  private static final int QUEUES = 4;
  private static final long RETAINED_BYTES = 1L << 30;

  private final LoadContext stage;
  private final int callers;
  private final int burst;
  private final ByteString body;
  private final List<Protocol> protocols;
  private final List<Thread> threads = new ArrayList<>();
  private final List<Sender> senders = new ArrayList<>();
  private volatile boolean ending;

  /**
   * @param burst how many messages a caller sends before it waits for their responses
   * @param protocols each gets the same share of the callers
   */
  UnaryCallers(LoadContext stage, int callers, int burst, int bodyBytes, Protocol... protocols) {
    this.stage = stage;
    this.callers = callers;
    this.burst = burst;
    this.protocols = List.of(protocols);
    var bytes = new byte[bodyBytes];
    new Seed(1).random().nextBytes(bytes);
    this.body = UnsafeByteOperations.unsafeWrap(bytes);
  }

  @Override
  public void prepare() {
    stage.createTopic(TOPIC, QUEUES, RETAINED_BYTES);
    Node leader = stage.cluster().leader();
    for (int i = 0; i < callers; i++) {
      String client = "unary-" + i;
      Protocol protocol = protocols.get(i % protocols.size());
      Sender sender =
          protocol == Protocol.REMOTING
              ? new RemotingSender(leader)
              : new GrpcSender(leader, client, protocol == Protocol.GRPC_SDK);
      senders.add(sender);
      threads.add(Daemons.thread(() -> run(sender, client), client));
    }
  }

  @Override
  public void start() {
    threads.forEach(Thread::start);
  }

  @Override
  public void close() {
    ending = true;
    threads.forEach(thread -> LoadContext.join(thread, Sender.DEADLINE));
    senders.forEach(Sender::close);
  }

  private void run(Sender sender, String client) {
    long number = 0;
    List<String> failed = List.of();
    while (!ending) {
      var ids = new ArrayList<>(failed);
      while (ids.size() < burst) {
        ids.add(client + "-" + number++);
      }
      failed = sender.send(TOPIC, ids, body, stage.tally());
      if (!failed.isEmpty()) {
        Waiting.pause(LoadContext.AFTER_REFUSAL);
      }
    }
  }
}
