package io.keelmq.nameserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.keelmq.common.Credentials;
import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.server.Metrics;
import io.keelmq.server.SystemScheduler;
import io.keelmq.server.Timing;
import io.keelmq.testing.EveryRpc;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.NameServerGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A name server whose users file contains alice. */
class UsersTest {

  private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);

  @TempDir Path folder;
  private NameServer nameServer;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    Path users = Files.writeString(folder.resolve("users"), "alice=wonderland\n");
    nameServer =
        new NameServer(
            TestOptions.of(
                ANY_PORT, ANY_PORT, Duration.ZERO, Duration.ofSeconds(4), SecurityOptions.parse()),
            EdgeSecurity.plaintext(users),
            new SystemScheduler(InstantSource.system(), () -> 0),
            Timing.DEFAULT,
            new Metrics());
    nameServer.start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", nameServer.port()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    nameServer.close();
  }

  /**
   * Goal: every RPC checks credentials. Method: call every RPC of the server without credentials.
   */
  @Test
  void onlyHealthAndReflectionWorkWithoutCredentials() throws Exception {
    var open = new TreeSet<String>();
    var answers = EveryRpc.answers(channel);
    assertTrue(answers.containsKey("keelmq.v1.NameServer/Report"), answers::toString);
    answers.forEach((rpc, answer) -> {
      if (!answer.contains("asks for credentials")
          && !answer.contains("only brokers and name servers")) {
        open.add(rpc);
      }
    });

    open.removeIf(rpc -> rpc.startsWith("grpc.health.v1.Health/"));
    assertEquals(Set.of("grpc.reflection.v1.ServerReflection/ServerReflectionInfo"), open);
  }

  @Test
  void returnsRoutesToUsers() {
    ClientInterceptor alice = new Credentials("alice", "wonderland").signer(InstantSource.system());

    var routes =
        NameServerGrpc.newBlockingStub(channel)
            .withInterceptors(alice)
            .withDeadlineAfter(60, TimeUnit.SECONDS)
            .getRoutes(GetRoutesRequest.getDefaultInstance());

    assertEquals(0, routes.getGroupsCount());
  }
}
