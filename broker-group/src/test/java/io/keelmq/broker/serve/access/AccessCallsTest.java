package io.keelmq.broker.serve.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.net.InetAddresses;
import io.grpc.StatusRuntimeException;
import io.keelmq.access.Need;
import io.keelmq.broker.serve.api.testing.SocketCluster;
import io.keelmq.broker.simulation.cluster.ScriptedGroup;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.Credentials;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.Account;
import io.keelmq.edge.guard.Accounts;
import io.keelmq.edge.guard.EdgeSecurity;
import io.keelmq.edge.guard.SecurityOptions;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.ChangeAccessRequest.AlterUser;
import io.keelmq.v1.ChangeAccessRequest.Rules;
import io.keelmq.v1.Code;
import io.keelmq.v1.ListAccessRequest;
import io.keelmq.v1.Origin;
import io.keelmq.v1.Quota;
import io.keelmq.v1.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes users and quotas through a follower. */
class AccessCallsTest {

  private static final String KEY = "0123456789abcdef".repeat(4);

  @TempDir Path folder;

  private ScriptedGroup group;
  private EdgeSecurity security;
  private SocketCluster cluster;

  @BeforeEach
  void start() throws IOException {
    security =
        EdgeSecurity.plaintext(
            SecurityOptions.parse(
                "users.file="
                    + Files.writeString(folder.resolve("users"), "cluster=queen\nold=from-file\n"),
                "users.key.file=" + Files.writeString(folder.resolve("key"), KEY)));
    cluster = new SocketCluster(List.of(security, security));
    group = cluster.group;
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void storesSecretsOnlyEncryptedAndListsNone() {
    change(create("anna", "correct-horse"));

    assertTrue(accounts().logIn("anna", "correct-horse").isPresent());
    assertFalse(
        new String(state().accessRows().get(0), StandardCharsets.ISO_8859_1)
            .contains("correct-horse"));
    List<User> listed = admin().listAccess(ListAccessRequest.getDefaultInstance()).getUsersList();
    assertEquals(List.of("anna", "cluster", "old"), listed.stream().map(User::getName).toList());
    assertEquals(User.newBuilder().setName("anna").setSecrets(1).build(), listed.get(0));
  }

  @Test
  void acceptsTwoSecretsUntilTheOldOneIsDropped() {
    change(create("anna", "one"));
    change(request().setAddSecret("anna").setSecret("two"));
    assertRefused(Code.PRECONDITION_FAILED, request().setAddSecret("anna").setSecret("three"));
    assertTrue(
        accounts().logIn("anna", "one").isPresent() && accounts().logIn("anna", "two").isPresent());

    change(request().setDropOldSecret("anna"));
    change(request().setDropOldSecret("anna"));

    assertTrue(
        accounts().logIn("anna", "one").isEmpty() && accounts().logIn("anna", "two").isPresent());
  }

  @Test
  void aRepeatedChangeGetsItsFirstAnswerAndChangesNothing() {
    change(create("anna", "one"));
    ChangeAccessRequest.Builder delete =
        request().setDeleteUser("anna").setOrigin(Origin.newBuilder().setId(7).setSequence(1));
    change(delete);
    change(delete);
    assertRefused(Code.ACCESS_NOT_FOUND, request().setDeleteUser("anna"));

    change(create("anna", "two"));
    change(delete);

    assertTrue(accounts().logIn("anna", "two").isPresent());
  }

  @Test
  void concurrentChangesOfOneUserAreAllKept() {
    change(create("anna", "one"));

    var admin = AdminGrpc.newFutureStub(admin().getChannel());
    IntStream.range(0, 4)
        .mapToObj(i ->
            admin.changeAccess(
                request()
                    .setPutRules(
                        Rules.newBuilder()
                            .setUser("anna")
                            .addRules(
                                AccessRule.newBuilder()
                                    .setResource("Topic:t" + i)
                                    .addActions(Action.PUB)))
                    .build()))
        .toList()
        .forEach(cluster::await);

    assertEquals(4, StoredAccess.user(state(), "anna").orElseThrow().getRulesCount());
  }

  @Test
  void theCatalogueRestrictsAUserOfTheFileButNotTheClustersOwn() {
    assertTrue(accounts().find("old").orElseThrow().isSuper());

    change(create("old", "from-file"));

    assertFalse(accounts().find("old").orElseThrow().isSuper());
    assertRefused(Code.PRECONDITION_FAILED, request().setDeleteUser("old"));
    assertRefused(Code.PRECONDITION_FAILED, create("cluster", "other"));
  }

  @Test
  void mergesTheLimitsOfAQuota() {
    change(
        request()
            .setPutQuota(
                Quota.newBuilder().setSubject("topic:a").setSendBytes(5).setConnections(2)));
    change(
        request()
            .setPutQuota(
                Quota.newBuilder().setSubject("Topic:a").setSendBytes(0).setStorageBytes(9)));
    assertEquals(
        List.of(
            Quota.newBuilder().setSubject("Topic:a").setConnections(2).setStorageBytes(9).build()),
        StoredAccess.all(state()).getQuotasList());

    change(
        request()
            .setPutQuota(
                Quota.newBuilder().setSubject("Topic:a").setConnections(0).setStorageBytes(0)));
    assertEquals(List.of(), state().accessRows());
  }

  @Test
  void refusesInvalidChanges() {
    for (ChangeAccessRequest.Builder invalid :
        List.of(
            request(),
            create("", "s"),
            create("a/b", "s"),
            create("anna", " "),
            create("anna", "s".repeat(2_000)),
            request().setPutQuota(Quota.newBuilder().setSubject("Topic:a*").setSendBytes(1)),
            request().setPutQuota(Quota.newBuilder().setSubject("Group:a").setSendBytes(1)),
            request().setPutQuota(Quota.newBuilder().setSubject("User:a").setSendBytes(-1)))) {
      assertRefused(Code.INVALID_ARGUMENT, invalid);
    }

    assertEquals(0, state().accessVersion());
  }

  @Test
  void readsTheRowsOfTheGoldenFile() throws IOException {
    for (String line : Files.readAllLines(Path.of("src/test/resources/golden/access-1.txt"))) {
      String[] row = line.split(" ", -1);
      group.apply(
          TestCommands.putAccess(
              state().accessVersion(), row[0], ByteBuffer.wrap(HexFormat.of().parseHex(row[1]))));
    }

    Account anna = accounts().logIn("anna", "correct-horse").orElseThrow();
    assertTrue(
        anna.may(Need.topic("shop-orders", Action.PUB), InetAddresses.forString("10.0.0.1")));
    assertFalse(
        anna.may(Need.topic("shop-orders", Action.PUB), InetAddresses.forString("11.0.0.1")));
    assertTrue(StoredAccess.user(state(), "anna").isPresent());
    assertEquals(
        1_000, StoredAccess.quota(state(), "Topic:shop-orders").orElseThrow().getSendBytes());
  }

  private StateView state() {
    return group.replica(0).state();
  }

  private Accounts accounts() {
    security.accounts().accept(StoredAccess.all(state()));
    return security.accounts();
  }

  private AdminGrpc.AdminBlockingStub admin() {
    return cluster
        .admin(1)
        .withInterceptors(new Credentials("cluster", "queen").signer(InstantSource.system()));
  }

  private static ChangeAccessRequest.Builder request() {
    return ChangeAccessRequest.newBuilder();
  }

  private static ChangeAccessRequest.Builder create(String name, String secret) {
    return request().setCreateUser(AlterUser.newBuilder().setName(name)).setSecret(secret);
  }

  private void change(ChangeAccessRequest.Builder change) {
    admin().changeAccess(change.build());
  }

  private void assertRefused(Code code, ChangeAccessRequest.Builder change) {
    assertEquals(
        code,
        StatusDetails.fromThrowable(
                assertThrows(StatusRuntimeException.class, () -> change(change)))
            .getCode(),
        change::toString);
  }
}
