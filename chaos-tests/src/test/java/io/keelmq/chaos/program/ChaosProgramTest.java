package io.keelmq.chaos.program;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keelmq.local.ChildProcess;
import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.Seeds;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: {@code scripts/chaos} drops real packets, and leaves nothing on the machine. Method: cut
 * off a leader, and then the name servers, under the Java SDK and KeelMQ's client. Follow the
 * namespaces of all processes.
 */
@Tag("chaos")
@Tag("system")
class ChaosProgramTest {

  /** Three brokers, two name servers and two clients. */
  private static final int HOSTS = 7;

  @Test
  @Tag("smoke")
  void cutsOffALeaderAndLeavesNoNamespace(@TempDir Path folder) throws Exception {
    Optional<String> obstacle = Sandbox.obstacle();
    Tools.require(obstacle.isEmpty(), "root with iproute2 and nftables: " + obstacle.orElse(""));
    String before = machine();
    String arguments =
        " --faults cut-leader,no-name-servers --rounds 1 --seconds 3 --clients java,keel,remoting"
            + " --no-stable-address --request-seconds 15 --seed "
            + Seeds.one(1);
    var namespaces = new HashMap<ProcessHandle, String>();
    JsonObject part = run(folder, arguments, namespaces);
    String output = part.toString();
    var episodes = new HashMap<String, JsonObject>();
    for (JsonElement episode : part.getAsJsonObject("course").getAsJsonArray("episodes")) {
      episodes.put(episode.getAsJsonObject().get("fault").getAsString(), episode.getAsJsonObject());
    }
    assertEquals(Set.of("cut-leader", "no-name-servers"), episodes.keySet());
    JsonObject cut = episodes.get("cut-leader");
    assertTrue(cut.get("terms").getAsLong() > 0, output);
    assertEquals(Set.of("java", "keel", "remoting"), cut.getAsJsonObject("clients").keySet());
    assertTrue(Set.copyOf(namespaces.values()).size() > HOSTS, namespaces::toString);
    // A namespace without a process and without a mount does not exist.
    assertTrue(
        Waiting.until(
            Duration.ofSeconds(30),
            () -> namespaces.keySet().stream().noneMatch(ProcessHandle::isAlive)),
        namespaces::toString);
    assertEquals(before, machine());
  }

  /**
   * The run fails if the address stays, its holder does not lead, a send of the SDK fails, or a
   * consumer misses the move.
   */
  @Test
  void keepalivedMovesTheStableAddressAwayFromADeadLeader(@TempDir Path folder) throws Exception {
    Optional<String> obstacle = Sandbox.obstacle();
    Tools.require(obstacle.isEmpty(), "root with iproute2 and nftables: " + obstacle.orElse(""));
    Tools.require("keepalived");
    String arguments =
        " --faults kill,silent-leader --rounds 1 --seconds 8 --clients java,remoting --all-consumers --no-restarts --slowdown 5 --request-seconds 15 --seed "
            + Seeds.one(1);

    JsonObject part = run(folder, arguments, new HashMap<>());

    List<String> victims =
        part.getAsJsonObject("course").getAsJsonArray("episodes").asList().stream()
            .map(episode -> episode.getAsJsonObject().get("broker").getAsString())
            .toList();
    assertEquals(2, Set.copyOf(victims).size(), part::toString);
  }

  /**
   * Returns the first part of the report.
   *
   * @param namespaces gets the network namespace of each process
   */
  private static JsonObject run(
      Path folder, String arguments, Map<ProcessHandle, String> namespaces) throws Exception {
    Path log = folder.resolve("output");
    var command =
        List.of(
            "sh",
            "-c",
            "exec \"$0\"" + arguments,
            Path.of("../scripts/chaos").toAbsolutePath().toString());
    Process chaos =
        Processes.builder(folder, Map.of(), log, command)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      while (!chaos.waitFor(1, TimeUnit.SECONDS)) {
        chaos
            .descendants()
            .forEach(
                process -> namespace(process).ifPresent(name -> namespaces.put(process, name)));
      }
    } finally {
      ChildProcess.kill(chaos);
    }
    assertEquals(0, chaos.exitValue(), Files.readString(log));
    return JsonParser.parseString(Files.readString(folder.resolve("chaos-report.json")))
        .getAsJsonObject()
        .getAsJsonArray("parts")
        .get(0)
        .getAsJsonObject();
  }

  private static Optional<String> namespace(ProcessHandle process) {
    try {
      return Optional.of(
          Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/ns/net")).toString());
    } catch (IOException e) {
      // The process has ended.
      return Optional.empty();
    }
  }

  private static String machine() {
    return SystemCommand.output(
        List.of(
            "sh",
            "-c",
            "ip netns list; ip -brief link; nft list tables; cat /etc/hosts /etc/resolv.conf"));
  }
}
