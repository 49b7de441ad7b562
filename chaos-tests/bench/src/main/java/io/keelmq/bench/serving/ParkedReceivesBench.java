package io.keelmq.bench.serving;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.keelmq.bench.load.ClusterBench;
import io.keelmq.bench.load.Pauses;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import io.keelmq.v1.ConsumeRequest;
import io.keelmq.v1.ConsumeResponse;
import io.keelmq.v1.Credit;
import io.keelmq.v1.OpenConsumer;
import io.keelmq.v1.Settle;
import io.keelmq.v1.Settlement;
import io.keelmq.v1.SettlementKind;
import io.keelmq.v1.StreamsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the cost of very many consumers that wait on an idle topic: the leader's CPU time while
 * no message is sent, and the time from a send until one of them receives the message.
 */
@Command(
    name = "parked-receives",
    showDefaultValues = true,
    description =
        "CPU time of the leader and delivery latency with many waiting consumers, as JSON.")
public final class ParkedReceivesBench extends ClusterBench {

  private static final String TOPIC = "parked";
  private static final String GROUP = "parked";
  private static final int STREAMS_OF_A_CONNECTION = 100;
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final Duration POLL = Duration.ofMillis(100);

  @Option(
      names = "--consumers",
      defaultValue = "10000",
      description = "Number of waiting consumers.")
  int consumers;

  @Option(names = "--idle-seconds", defaultValue = "20", description = "Seconds without messages.")
  int idleSeconds;

  @Option(
      names = "--wakes",
      defaultValue = "500",
      description = "Number of messages, sent one after the other.")
  int wakes;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final AtomicInteger opened = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private final SynchronousQueue<Long> arrivals = new SynchronousQueue<>();

  @Override
  protected Json measure(LocalCluster cluster, KeelClient client) throws InterruptedException {
    try {
      client.admin().createTopic(TOPIC, 1);
      Node leader = cluster.leader();
      double idleWithout = cpuShare(cluster, leader);
      open(leader);
      double idle = cpuShare(cluster, leader);
      var sends = new ArrayList<Long>();
      var latencies = new ArrayList<Long>();
      wake(client, sends, latencies);
      require(failed.get() == 0);
      return new Json()
          .put("consumers", consumers)
          .put("idle_seconds", idleSeconds)
          .put("leader_cpu_share_without_consumers", idleWithout)
          .put("leader_cpu_share_with_consumers", idle)
          .put("wakes", wakes)
          .put("send_to_receipt_ms", Pauses.summary(sends))
          .put("send_to_delivery_ms", Pauses.summary(latencies))
          .put("streams_failed", failed.get());
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private void open(Node leader) {
    for (int i = 0; i < consumers; i++) {
      if (i % STREAMS_OF_A_CONNECTION == 0) {
        channels.add(
            Grpc.newChannelBuilder(leader.client().toString(), InsecureChannelCredentials.create())
                .build());
      }
      new ParkedConsumer("parked-" + i).open(channels.get(channels.size() - 1));
    }
    if (!Waiting.until(DEADLINE, () -> opened.get() + failed.get() >= consumers)) {
      throw new ClusterFailure("only " + opened.get() + " consumers were opened");
    }
  }

  /** The leader's CPU seconds per second, measured while no message is sent. */
  private double cpuShare(LocalCluster cluster, Node leader) {
    // Waits until the CPU use drops, because opening the streams still causes work.
    Waiting.until(DEADLINE, () -> share(cluster, leader, POLL) < 0.2);
    return share(cluster, leader, Duration.ofSeconds(idleSeconds));
  }

  private static double share(LocalCluster cluster, Node leader, Duration time) {
    Duration before = cluster.cpuTime(leader);
    Waiting.pause(time);
    Duration used = cluster.cpuTime(leader).minus(before);
    return Math.round((double) used.toNanos() / time.toNanos() * 1e4) / 1e4;
  }

  private void wake(KeelClient client, List<Long> sends, List<Long> latencies)
      throws InterruptedException {
    try (Producer producer = client.producer().open()) {
      for (int i = 0; i < wakes; i++) {
        long sentNanos = System.nanoTime();
        var receipt =
            producer
                .send(OutgoingMessage.builder(TOPIC).body("wake " + i).build())
                .thenApply(stored -> System.nanoTime());
        Long arrivedNanos = arrivals.poll(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        if (arrivedNanos == null) {
          throw new ClusterFailure("message " + i + " reached no consumer");
        }
        latencies.add(arrivedNanos - sentNanos);
        sends.add(receipt.join() - sentNanos);
      }
    }
  }

  /** One stream with credit for one message at a time. gRPC calls its methods one at a time. */
  private final class ParkedConsumer implements StreamObserver<ConsumeResponse> {
    private final String clientId;
    private StreamObserver<ConsumeRequest> requests;
    private long sequence;

    ParkedConsumer(String clientId) {
      this.clientId = clientId;
    }

    void open(ManagedChannel channel) {
      requests = StreamsGrpc.newStub(channel).consume(this);
      requests.onNext(
          ConsumeRequest.newBuilder()
              .setOpen(
                  OpenConsumer.newBuilder()
                      .setClientId(clientId)
                      .setConsumerGroup(GROUP)
                      .setTopic(TOPIC)
                      .setRenew(true))
              .build());
      credit();
    }

    @Override
    public void onNext(ConsumeResponse event) {
      if (event.hasOpened()) {
        opened.incrementAndGet();
      } else if (event.hasDelivery()) {
        long nowNanos = System.nanoTime();
        requests.onNext(
            ConsumeRequest.newBuilder()
                .setSettle(
                    Settle.newBuilder()
                        .setSequence(++sequence)
                        .addSettlements(
                            Settlement.newBuilder()
                                .setKind(SettlementKind.ACK)
                                .setLease(event.getDelivery().getLease())))
                .build());
        credit();
        try {
          arrivals.put(nowNanos);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
    }

    @Override
    public void onError(Throwable failure) {
      if (failed.incrementAndGet() == 1) {
        System.err.println("a stream failed: " + failure);
      }
    }

    @Override
    public void onCompleted() {
      failed.incrementAndGet();
    }

    private void credit() {
      requests.onNext(
          ConsumeRequest.newBuilder().setCredit(Credit.newBuilder().setMessages(1)).build());
    }
  }
}
