package io.keelmq.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeLauncherTest {

  @Test
  void theThirdBrokerLeavesItsPortMinusTwoToTheFirst() {
    List<Node> nodes = new PortPlan.Offset(100).place(3, 0);
    String key = "remoting.vip.port";

    assertEquals(
        List.of("on", "on", "off"),
        nodes.stream()
            .map(
                node ->
                    NodeLauncher.settings(Path.of("."), node, nodes, Map.of(key, "on")).get(key))
            .toList());
  }
}
