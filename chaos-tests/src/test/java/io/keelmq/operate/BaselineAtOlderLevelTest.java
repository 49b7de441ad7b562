package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.Admin;
import io.keelmq.client.RequestRejected;
import io.keelmq.embedded.KeelExtension;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** During an upgrade the state machine cannot check a baseline, so the leader does. */
@Tag("chaos")
@Tag("cluster")
class BaselineAtOlderLevelTest {

  @RegisterExtension final KeelExtension keel = new KeelExtension().with("feature.level.max", "6");

  @Test
  void deletesOnlyTheTopicOfTheBaseline() {
    Admin admin = keel.client().admin().withTimeout(DEADLINE);
    admin.createTopic("orders", 1);
    Admin confirmed = admin.withBaseline(admin.baseline("orders"));

    confirmed.deleteTopic("orders");
    assertEquals(List.of(), admin.topics());
    admin.createTopic("orders", 1);

    assertHas(
        assertThrows(RequestRejected.class, () -> confirmed.deleteTopic("orders")).getMessage(),
        "is not the one of the preview");
    assertEquals(1, admin.topics().size());
  }
}
