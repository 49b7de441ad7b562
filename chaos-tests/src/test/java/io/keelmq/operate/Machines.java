package io.keelmq.operate;

import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.local.Distribution;
import io.keelmq.sdk.Processes;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The three machines and the workstation of docs/install.md, as folders. They run the shell blocks
 * of a page after three changes: paths lead into the machine's folder, 10.0.0.N becomes 127.0.0.N,
 * and ports become free ones. Shell functions stand in for the commands that would change the real
 * machine, and this class starts the services of KeelMQ as their units say. keepalived does not
 * run, because every machine has 127.0.0.100. For one thread.
 */
final class Machines implements AutoCloseable {

  /**
   * @param where the comment in the first line, which names the machines
   */
  record Block(String where, String script) {}

  static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final String WORKSTATION = "workstation";

  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n([^\n]*)\n(.*?)```");

  /** A word that begins with a slash, unless it is the subject of a certificate. */
  private static final Pattern ABSOLUTE_PATH = Pattern.compile("(?<=[\\s\"'=<>])/(?!CN=)");

  private static final Pattern PORT = Pattern.compile("(?<=:)\\d{4,5}\\b");

  /** The longer timeout is for a machine that runs other tests too. */
  private static final String STAND_INS =
      """
      set -euo pipefail
      scp() { local to=${!#}; to=${to%:}; cp "${@:1:$#-1}" "$MACHINE/../n${to##*.}/root"; }
      useradd() { echo "${!#}" >>"$MACHINE/accounts"; }
      chown() { [[ $1 == -R ]] && grep -qx "${2#*:}" "$MACHINE/accounts" && find "$3" >>"$MACHINE/of-${2#*:}"; }
      keelmq() { command keelmq "$@" --timeout 2m; }
      systemctl() { echo "$*" >>"$MACHINE/systemctl"; }
      """;

  private final Path folder;
  private final Path archive;
  private final Map<String, Integer> ports;
  private final Map<String, Process> services = new HashMap<>();
  private String version;

  Machines(Path folder, Path archive) throws IOException {
    Tools.require("openssl");
    Tools.require("curl");
    Tools.require(System.getProperty("os.name").equals("Linux"), "Linux");
    this.folder = folder;
    this.archive = archive;
    ports =
        Map.of(
            "9876",
            FreePorts.next(),
            "9877",
            FreePorts.next(),
            "8081",
            FreePorts.nextWithVipPort(),
            "10911",
            FreePorts.next(),
            "8091",
            FreePorts.next());
    for (String machine : Stream.concat(NODES.stream(), Stream.of(WORKSTATION)).toList()) {
      for (String each :
          List.of("/root", "/opt", "/usr/local/bin", "/etc/systemd/system", "/etc/keepalived")) {
        Files.createDirectories(path(machine, each));
      }
    }
    version = archive.getFileName().toString().replaceAll("^keelmq-|\\.tar\\.gz$", "");
    Files.createSymbolicLink(path(WORKSTATION, "/root").resolve(archive.getFileName()), archive);
  }

  static List<Block> blocks(Path page) throws IOException {
    return BLOCK
        .matcher(Files.readString(page))
        .results()
        .map(found -> new Block(found.group(1), found.group(2)))
        .toList();
  }

  /** Runs each block on the machines that it names, and returns all output. */
  String run(List<Block> blocks) throws Exception {
    var output = new StringBuilder();
    for (Block block : blocks) {
      List<String> machines =
          Stream.concat(NODES.stream(), Stream.of(WORKSTATION))
              .filter(block.where()::contains)
              .toList();
      assertFalse(machines.isEmpty(), block::toString);
      for (String machine : machines) {
        output.append(
            block.where().endsWith("until it succeeds")
                ? Progress.untilDespite(
                    IllegalStateException.class, () -> run(machine, block), printed -> true)
                : run(machine, block));
        obeySystemctl(machine);
      }
    }
    return output.toString();
  }

  /** Puts the archive on each machine as another version. */
  void release(String next) throws IOException {
    version = next;
    for (String node : NODES) {
      Files.createSymbolicLink(path(node, "/root/keelmq-" + next + ".tar.gz"), archive);
    }
  }

  Path path(String machine, String absolute) {
    return folder.resolve(machine + absolute);
  }

  /** The standard error of a service. */
  String journal(String node, String service) throws IOException {
    return Files.readString(path(node, "/" + service + ".log"));
  }

  String commandLine(String node, String service) {
    return services.get(node + "/" + service).info().commandLine().orElseThrow();
  }

  @Override
  public void close() {
    services.values().forEach(Process::destroyForcibly);
    services.values().forEach(process -> process.onExit().join());
  }

  private String run(String machine, Block block) throws Exception {
    Map<String, String> variables =
        Map.of(
            "MACHINE",
            path(machine, "").toString(),
            "VERSION",
            version,
            "NODE",
            machine,
            "ADDRESS",
            address(machine),
            "no_proxy",
            "*");
    return String.join(
        "\n",
        Processes.run(
            path(machine, "/root"),
            variables,
            path(machine, "/shell.log"),
            Operator.DEADLINE.multipliedBy(2),
            List.of("bash", "-c", STAND_INS + local(machine, block.script()))));
  }

  private static String address(String machine) {
    return "127.0.0." + (NODES.indexOf(machine) + 1);
  }

  private String local(String machine, String text) {
    String moved =
        PORT.matcher(
                text.replace("0.0.0.0:", address(machine) + ":").replace("10.0.0.", "127.0.0."))
            .replaceAll(port -> ports.get(port.group()).toString());
    return ABSOLUTE_PATH
        .matcher(moved)
        .replaceAll(Matcher.quoteReplacement(path(machine, "") + "/"));
  }

  private void obeySystemctl(String machine) throws Exception {
    Path requests = path(machine, "/systemctl");
    if (!Files.exists(requests)) {
      return;
    }
    for (String request : Files.readAllLines(requests)) {
      for (String service :
          Stream.of(request.split(" ", -1)).filter(word -> word.startsWith("keelmq-")).toList()) {
        Process running = services.get(machine + "/" + service);
        if (!request.startsWith("try-restart ")) {
          assertEquals("enable --now " + service, request);
          start(machine, service);
        } else if (running != null) {
          running.destroy();
          assertTrue(running.waitFor(Operator.DEADLINE.toSeconds(), TimeUnit.SECONDS), service);
          start(machine, service);
        }
      }
    }
    Files.delete(requests);
  }

  private void start(String machine, String service) throws IOException {
    assertAccountCanReadItsFiles(machine);
    var unit = new HashMap<String, String>();
    local(machine, Files.readString(path(machine, "/etc/systemd/system/" + service + ".service")))
        .lines()
        .map(line -> line.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> unit.put(parts[0], parts[1]));
    assertEquals("keelmq", unit.get("User"));
    Path home = Path.of(unit.getOrDefault("WorkingDirectory", path(machine, "").toString()));
    services.put(
        machine + "/" + service,
        Processes.builder(
                Files.createDirectories(home),
                // Five servers start at once on a small machine.
                Map.of("KEELMQ_JAVA_OPTS", String.join(" ", Distribution.QUICK_START)),
                path(machine, "/" + service + ".log"),
                List.of(unit.get("ExecStart").split(" ", -1)))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start());
  }

  /** The services run as the test's account, so this applies the rule that the system would. */
  private void assertAccountCanReadItsFiles(String machine) throws IOException {
    List<String> ofGroup = Files.readAllLines(path(machine, "/of-keelmq"));
    try (Stream<Path> files = Files.walk(path(machine, "/etc/keelmq"))) {
      for (Path file : files.toList()) {
        assertTrue(
            ofGroup.contains(file.toString())
                && Files.getPosixFilePermissions(file).contains(GROUP_READ),
            () -> "the account keelmq cannot read " + file);
      }
    }
  }
}
