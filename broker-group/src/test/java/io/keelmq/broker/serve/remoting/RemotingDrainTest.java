package io.keelmq.broker.serve.remoting;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.Permit;
import io.keelmq.remoting.RemotingOptions;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.server.Settings;
import io.keelmq.server.SystemScheduler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RemotingDrainTest {

  private final Client client = new Client();
  private long nanos;
  private RemotingDrain drain = drain();

  @Test
  void endsAtOnceWithoutClients() {
    drain.begin();

    assertFalse(goesOn());
  }

  @Test
  void endsWhenTheLastClientHasLeft() {
    call(RequestCode.HEARTBEAT).complete(Answer.OK);
    drain.begin();
    assertTrue(goesOn());

    client.close();

    assertFalse(goesOn());
  }

  @Test
  void servesAClientThatStaysUntilItsTimeIsOver() {
    call(RequestCode.HEARTBEAT).complete(Answer.OK);
    drain.begin();

    pass(Duration.ofSeconds(34));
    assertTrue(goesOn());
    pass(Duration.ofSeconds(1));
    assertFalse(goesOn());
    assertTrue(client.isWritable());
  }

  @Test
  void givesUpIfClientsHaveNowhereToGoForAWhile() {
    call(RequestCode.HEARTBEAT).complete(Answer.OK);
    drain.begin();

    for (int poll = 1; poll < RemotingDrain.HOPELESS_POLLS; poll++) {
      assertTrue(drain.continues(() -> false));
    }
    assertFalse(drain.continues(() -> false));
  }

  @ParameterizedTest
  @EnumSource(names = {"PULL", "POP"})
  void behindAStableAddressClosesAConnectionBetweenItsCalls(RequestCode waiting) {
    drain = drain("remoting.address=mq:8081");
    CompletableFuture<Answer> pull = call(waiting);
    drain.begin();
    pass(RemotingDrain.BALANCER_LAG.minusMillis(1));
    assertTrue(goesOn(), "the load balancer may still send the client back");

    CompletableFuture<Answer> send = call(RequestCode.SEND);
    pass(Duration.ofSeconds(1));
    assertTrue(goesOn(), "a send is open");
    send.complete(Answer.OK);
    assertTrue(goesOn(), "the next send may be on its way");
    pass(RemotingDrain.QUIET);

    assertFalse(goesOn());
    assertFalse(client.isWritable());
    assertFalse(pull.isDone());
  }

  @Test
  void keepsAQuietConnectionUntilItsClientHasTheRouteAroundTheLoadBalancer() {
    drain = drain("remoting.address=mq:8081", "remoting.drain.direct=on");
    call(RequestCode.SEND).complete(Answer.OK);
    drain.begin();

    pass(Duration.ofSeconds(32));
    assertTrue(goesOn());
    pass(Duration.ofSeconds(1));

    assertFalse(goesOn());
    assertFalse(client.isWritable());
  }

  private RemotingDrain drain(String... settings) {
    return new RemotingDrain(
        RemotingOptions.of(Settings.parse(RemotingOptions.KEYS, settings)),
        new SystemScheduler(InstantSource.system(), () -> nanos));
  }

  private boolean goesOn() {
    return drain.continues(() -> true);
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
  }

  private CompletableFuture<Answer> call(RequestCode code) {
    var answer = new CompletableFuture<Answer>();
    var frame =
        new Frame(
            Frame.Encoding.JSON,
            Frame.Kind.REQUEST,
            code.number(),
            "JAVA",
            0,
            1,
            "",
            Map.of(),
            ByteString.EMPTY);
    return drain
        .watch(request -> answer)
        .handle(new Request(code, frame, client, NameScope.GLOBAL, Permit.ALL))
        .toCompletableFuture();
  }

  /** A connection that can only close. */
  private static final class Client implements Connection {
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    @Override
    public void close() {
      closed.complete(null);
    }

    @Override
    public CompletionStage<Void> closed() {
      return closed;
    }

    @Override
    public boolean isWritable() {
      return !closed.isDone();
    }

    @Override
    public InetSocketAddress remote() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Optional<SSLSession> tls() {
      return Optional.empty();
    }

    @Override
    public ScheduledExecutorService loop() {
      throw new UnsupportedOperationException();
    }

    @Override
    public <T> T attachment(Class<T> type, Supplier<T> create) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Answer> call(
        RequestCode code, Map<String, String> fields, ByteString body, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean sendOneway(RequestCode code, Map<String, String> fields, ByteString body) {
      throw new UnsupportedOperationException();
    }
  }
}
