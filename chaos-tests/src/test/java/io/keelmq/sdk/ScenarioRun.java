package io.keelmq.sdk;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One process that runs scenarios side by side.
 *
 * @param name the prefix of topics and groups, and the name of the log
 * @param environment of the process
 */
record ScenarioRun(
    String name,
    ScenarioClient client,
    List<String> scenarios,
    ScenarioServers servers,
    Map<String, String> environment) {

  static ScenarioRun of(
      String purpose, ScenarioClient client, List<String> scenarios, ScenarioServers servers) {
    return new ScenarioRun(
        purpose + "-" + client.title().replace(".", ""), client, scenarios, servers, Map.of());
  }

  String topic(String scenario) {
    return name + "-" + scenario;
  }

  Path log() {
    return Toolchain.BUILD.resolve(name + ".log");
  }

  /** Creates the topics, and builds the program. */
  ProcessBuilder prepare() throws Exception {
    var command = new ArrayList<>(client.program());
    boolean lite = client == ScenarioClient.JAVA_SDK;
    boolean fifo = client == ScenarioClient.JAVA_SDK_FIFO;
    command.addAll(List.of(lite || fifo ? servers.sdkEndpoints() : servers.nameServers(), name));
    command.addAll(scenarios);
    for (String scenario : scenarios) {
      if (lite) {
        servers.createLite(LiteSetup.ofScenario(topic(scenario)));
      } else if (fifo) {
        sendInOrder(topic(scenario));
      } else {
        servers.createTopic(topic(scenario));
      }
      if (scenario.equals("forward") || scenario.equals("trace")) {
        servers.createTopic(topic(scenario) + "-out");
      }
    }
    // Broadcast consumers keep their offsets there.
    Path home = Files.createTempDirectory(Files.createDirectories(Toolchain.BUILD), name);
    var variables = new HashMap<>(environment);
    variables.put("HOME", home.toString());
    return Processes.builder(home, variables, log(), command);
  }

  private void sendInOrder(String topic) throws Exception {
    String nameServers = servers.createFifo(topic);
    List<String> producer = RemotingJava.V4_9.program("OrderedSends");
    Toolchain.JAVA.run(topic, ScenarioServers.WITHIN, producer, nameServers, topic);
  }
}
