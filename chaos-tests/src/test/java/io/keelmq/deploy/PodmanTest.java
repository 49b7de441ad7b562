package io.keelmq.deploy;

import static io.keelmq.deploy.Commands.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.keelmq.sdk.CachedTool;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The Compose file and the systemd units, in containers of the distribution's image. */
@Tag("long")
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PodmanTest {

  private static final String READ = "read --topic orders --from earliest --raw --timeout 2m";

  /** Step 2 of docs/install.md, for one broker with an archive in the folder of docs/archive.md. */
  private static final String INSTALL =
      """
      cp /opt/keelmq/deploy/systemd/*.service /etc/systemd/system
      useradd --system --user-group keelmq
      mkdir /etc/keelmq
      touch /etc/keelmq/nameserver.properties
      install -d -o keelmq /mnt/archive
      printf '%s\\n' archive.url=file:///mnt/archive archive.after=1s >/etc/keelmq/broker.properties
      systemctl enable --now keelmq-nameserver keelmq-broker
      """;

  private Engine engine;
  private String socket;
  private Commands podman;

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void start() throws Exception {
    String program = Tools.require("podman").toString();
    engine = Engine.start("podman", Engine.logs("podman"));
    socket = "unix://" + engine.folder().resolve("podman.sock");
    podman = Commands.of(program, "--url", socket);
  }

  @AfterAll
  void stop() throws IOException {
    if (engine != null) {
      engine.close();
    }
  }

  @Test
  void composeFormsAClusterThatKeepsItsMessages() throws Exception {
    Commands compose =
        Commands.of(
            CachedTool.folder("compose").resolve("bin/docker-compose").toString(),
            "--host=" + socket,
            "--file=" + Engine.DEPLOY.resolve("compose.yaml"));
    // The engine has built the image already, and has no base image for another build.
    compose.run("config --images").lines().forEach(name -> podman.run("tag", Engine.IMAGE, name));
    Commands keelmq = compose.with("exec -T n1 keelmq");

    compose.run("up --detach --no-build");
    assertEquals("0", podman.run("wait keelmq-init-1"));
    keelmq.run("topic create orders --timeout 1m");
    keelmq.run("send --topic orders anchor --timeout 1m");
    String logs = compose.run("logs");
    compose.run("down");
    compose.run("up --detach --no-build");

    assertEquals("anchor", await(() -> keelmq.run(READ), any -> true));
    assertFalse(logs.contains("\tat "), logs);
    compose.run("down --volumes");
  }

  @Test
  void systemdRestartsAKilledBrokerButNotOneWithAWrongSetting() {
    // With this capability, systemd enforces the units' restrictions instead of ignoring them.
    podman.run(
        "run --detach --name machine --systemd always --cap-add SYS_ADMIN --network none --user 0",
        "--workdir=/",
        "--volume=" + Engine.DEPLOY + ":/opt/keelmq/deploy:ro",
        Engine.IMAGE,
        "/lib/systemd/systemd");
    Commands machine = podman.with("exec machine");
    Commands show = machine.with("systemctl show keelmq-broker --value --property");
    await(() -> machine.run("systemctl is-active basic.target"), any -> true);

    machine.run("sh -ec", INSTALL);
    machine.run("keelmq cluster init --replicas 1 --wait 2m");
    machine.run("keelmq topic create orders --timeout 1m");
    machine.run("keelmq send --topic orders anchor --timeout 1m");
    await(() -> machine.run("find /mnt/archive -name *.keel"), found -> !found.isEmpty());

    machine.run("systemctl kill --signal KILL keelmq-broker");
    await(() -> show.run("NRestarts"), "1"::equals);
    assertEquals("anchor", await(() -> machine.run("keelmq " + READ), any -> true));

    machine.run("systemctl stop keelmq-broker");
    assertEquals("success", show.run("Result"));
    assertEquals("0", show.run("ExecMainStatus"));

    machine.run("sh -c", "echo colour=red > /etc/keelmq/broker.properties");
    machine.run("systemctl start keelmq-broker");
    await(() -> show.run("ActiveState"), "failed"::equals);
    assertEquals("2", show.run("ExecMainStatus"));
    assertEquals("0", show.run("NRestarts"));
    podman.run("rm --force --time 0 machine");
  }
}
