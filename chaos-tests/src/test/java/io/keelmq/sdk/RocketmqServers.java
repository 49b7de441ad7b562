package io.keelmq.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A name server and a broker of RocketMQ, as processes of {@code src/test/rocketmq/Oracle.java}.
 * The monitor guards the broker's process.
 */
final class RocketmqServers implements ScenarioServers, AutoCloseable {

  private final Path folder;
  private final List<String> program = new ArrayList<>();
  private final List<Process> started = new ArrayList<>();
  private String nameServer;
  private int port;
  private Process broker;
  private Process proxy;
  private String proxyAddress;

  RocketmqServers(Path folder) {
    this.folder = folder;
  }

  /**
   * @param settings of RocketMQ's broker, each as KEY=VALUE
   */
  synchronized void start(String... settings) throws IOException, InterruptedException {
    program.addAll(program("rocketmq", "Oracle"));
    List.of(settings).forEach(setting -> program.add(1, "-D" + setting));
    nameServer = answer(launch(program));
    port = FreePorts.nextWithVipPort();
    startBroker();
  }

  @Override
  public synchronized String nameServers() {
    return nameServer;
  }

  /** Starts another RocketMQ, because lite topics need settings that would change other records. */
  @Override
  public synchronized String sdkEndpoints() throws IOException, InterruptedException {
    if (proxy == null) {
      proxy = launch(program("rocketmq-proxy", "LiteOracle"), folder.resolve("lite").toString());
      proxyAddress = answer(proxy);
    }
    return proxyAddress;
  }

  @Override
  public synchronized void createLite(LiteSetup setup) throws IOException {
    String model = setup.exclusive() ? "Exclusive" : "Shared";
    ask(proxy, "%s %s %d %d".formatted(setup.name(), model, setup.attempts(), setup.quota()));
  }

  @Override
  public synchronized String createFifo(String topic) throws IOException {
    proxy.outputWriter(UTF_8).append(topic).append('\n').flush();
    return answer(proxy);
  }

  @Override
  public void createTopic(String topic) throws IOException {
    ask("create " + topic);
  }

  @Override
  public boolean isCommitted(String topic) throws IOException {
    return ask("lag " + topic) == 0;
  }

  @Override
  public boolean hasMessages(String topic) throws IOException {
    return ask("end " + topic) > 0;
  }

  @Override
  public void beginMove(String topic) {
    // RocketMQ cannot move a topic, and a move must not change what an application sees.
  }

  @Override
  public void endMove(String topic) {
    // No move has begun.
  }

  @Override
  public void age(String topic) {
    // In RocketMQ a queue is young while its first message is in memory, whatever its age.
  }

  @Override
  public synchronized void restart() throws IOException, InterruptedException {
    broker.getOutputStream().close();
    assertTrue(broker.waitFor(WITHIN.toSeconds(), TimeUnit.SECONDS), "the broker does not stop");
    startBroker();
  }

  /** A killed broker would leave the routes, and could lose its last offsets. */
  @Override
  public synchronized AutoCloseable outage() {
    String pid = String.valueOf(broker.pid());
    assertTrue(Processes.answers("kill", "-STOP", pid));
    return () -> assertTrue(Processes.answers("kill", "-CONT", pid));
  }

  @Override
  public synchronized void close() {
    started.forEach(process -> process.destroyForcibly().onExit().join());
  }

  private void startBroker() throws IOException {
    broker = launch(program, nameServer, String.valueOf(port), folder.resolve("store").toString());
    answer(broker);
  }

  private static List<String> program(String tool, String mainClass)
      throws IOException, InterruptedException {
    return RemotingJava.servers(CachedTool.folder(tool), mainClass);
  }

  private Process launch(List<String> program, String... arguments) throws IOException {
    List<String> command = Stream.concat(program.stream(), Stream.of(arguments)).toList();
    Path log = Toolchain.BUILD.resolve("rocketmq-" + started.size() + ".log");
    Process process = Processes.builder(folder, Map.of(), log, command).start();
    started.add(process);
    return process;
  }

  private synchronized long ask(String request) throws IOException {
    return ask(broker, request);
  }

  private static long ask(Process server, String request) throws IOException {
    server.outputWriter(UTF_8).append(request).append('\n').flush();
    return Long.parseLong(answer(server));
  }

  private static String answer(Process server) throws IOException {
    return server
        .inputReader(UTF_8)
        .lines()
        .filter(line -> line.startsWith("= "))
        .findFirst()
        .orElseThrow(() -> new IOException("RocketMQ has ended; its log is in " + Toolchain.BUILD))
        .substring(2);
  }
}
