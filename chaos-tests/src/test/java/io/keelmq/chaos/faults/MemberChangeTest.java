package io.keelmq.chaos.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.chaos.faults.MemberChange.Kind;
import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("chaos")
@Tag("system")
class MemberChangeTest {

  @Test
  void repeatingACompleteReplacementAddsNoBroker() {
    try (var scratch = ScratchCluster.create(options -> options);
        var client = KeelClient.connect(scratch.cluster().endpoints())) {
      LocalCluster cluster = scratch.cluster();
      Node old = cluster.node("n1");
      var change = new MemberChange(Kind.REPLACE, cluster, client.admin(), Optional.of(old));
      cluster.addNode();
      cluster.removeNode(old, Duration.ZERO);

      Optional<String> error = change.command(Duration.ofSeconds(1));

      assertEquals(List.of("n2", "n3", "n4"), cluster.brokers().stream().map(Node::id).toList());
      assertEquals(Optional.empty(), error);
    }
  }
}
