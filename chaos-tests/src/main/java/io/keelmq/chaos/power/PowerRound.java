package io.keelmq.chaos.power;

import io.keelmq.chaos.checks.DurableCopies;
import io.keelmq.common.Json;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.Node;
import java.util.List;
import java.util.Optional;

/**
 * One cut and the state of the disks after it. Immutable.
 *
 * @param seen whether the intended moment came
 * @param failpoint at which a replica was to end right before the cut; {@code seen} says whether it
 *     did
 * @param cutMicros from the first disk to the last
 * @param torn the torn writes that were added to the disks
 */
public record PowerRound(
    int number,
    List<Node> victims,
    PowerPlan.Moment moment,
    boolean seen,
    Optional<Failpoint> failpoint,
    long cutMicros,
    DurableCopies.Count onDisk,
    List<String> torn) {

  /**
   * @param inRun its number across all clusters of a run
   */
  public Json json(int inRun) {
    return new Json()
        .put("round", inRun)
        .putTexts("cut", victims.stream().map(Node::id).toList())
        .put("moment", moment.name())
        .put("moment_seen", seen)
        .put("failpoint", failpoint.map(Failpoint::name).orElse(""))
        .put("cut_micros", cutMicros)
        .put("acked_so_far", onDisk.acked())
        .put("acked_on_too_few_disks", onDisk.tooFew())
        .put("acked_on_no_disk", onDisk.nowhere())
        .putTexts("torn", torn);
  }
}
