package io.keelmq.chaos.kills;

import io.keelmq.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/** A script that reaches some failpoints, with the check of what must remain after each. */
public interface CrashScenario {

  String name();

  /** The failpoints that it reaches at least once. */
  Set<Failpoint> failpoints();

  /**
   * Runs the script in a child that ends at the failpoint, and checks the remaining files.
   *
   * @param hit the hit of the failpoint at which it ends, from 1
   * @param folder empty; nothing is deleted from it
   */
  Outcome kill(Failpoint failpoint, long hit, Path folder) throws IOException;
}
