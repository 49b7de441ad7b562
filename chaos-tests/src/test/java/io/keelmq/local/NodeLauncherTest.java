package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeLauncherTest {

  @Test
  void noRemotingPortIsTwoAboveThePortOfAnotherBroker() {
    List<Node> nodes = new PortPlan.Offset(100).place(3, 2);
    String key = "remoting.port";

    assertEquals(
        List.of("12033", "12036", "12039"),
        nodes.stream()
            .filter(Node::isBroker)
            .map(node ->
                NodeLauncher.settings(Path.of("."), node, nodes, Map.of(key, "{port}")).get(key))
            .toList());
  }
}
