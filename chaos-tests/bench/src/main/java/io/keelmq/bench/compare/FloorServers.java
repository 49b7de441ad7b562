package io.keelmq.bench.compare;

import io.keelmq.bench.load.Checkout;
import io.keelmq.local.Node;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The three processes of {@code src/test/compare/Floor.java}. */
final class FloorServers {

  private FloorServers() {}

  static Servers start(Contender contender, Path folder) throws IOException {
    var jvms = new Jvms(folder, folder.toString(), contender.jvm());
    String source = Checkout.file("src/test/compare/Floor.java");
    List<Node> nodes = new PortPlan.Free(Seed.fresh().random()).place(3, 0);
    Node leader = nodes.get(2);
    var pids = new ArrayList<Long>();
    for (Node node : nodes) {
      var command = new ArrayList<>(List.of(source, "" + node.clientPort()));
      if (node.equals(leader)) {
        nodes.subList(0, 2).forEach(follower -> command.add("" + follower.clientPort()));
      }
      Process server = jvms.builder(node.id(), command.toArray(String[]::new)).start();
      Jvms.awaitPort(server, node.clientPort());
      pids.add(server.pid());
    }
    return new Servers.Foreign(leader.client().toString(), pids);
  }
}
