package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** How a replica handles the system properties with which it is started. */
class StartPropertiesTest {

  private static final String HIGH = "bolt.channel_write_buf_high_water_mark";

  @Test
  void setsWaterMarksThatReplicationNeedsAndRefusesLess() {
    String before = System.getProperty(HIGH);
    try {
      System.clearProperty(HIGH);
      RaftProperties.ensure();
      assertEquals(
          Integer.toString(RaftProperties.HIGH_WATER_MARK_BYTES), System.getProperty(HIGH));
      for (String wrong : new String[] {"524288", "much"}) {
        System.setProperty(HIGH, wrong);
        var refused = assertThrows(IllegalStateException.class, RaftProperties::ensure);
        assertTrue(refused.getMessage().contains(wrong), refused.getMessage());
      }
    } finally {
      restore(HIGH, before);
    }
  }

  private static void restore(String name, String value) {
    if (value == null) {
      System.clearProperty(name);
    } else {
      System.setProperty(name, value);
    }
  }
}
