package io.keelmq.client.cli.base;

import io.keelmq.common.Json;
import io.keelmq.common.UnsearchedRanges;
import io.keelmq.v1.ArchiveTimes;
import io.keelmq.v1.Unsearched;
import java.util.List;

/** What a command's search has had to skip, and how the command reports that. For one thread. */
public final class SkippedMessages {
  private final CliCommand command;
  private List<Unsearched> ranges = List.of();

  public SkippedMessages(CliCommand command) {
    this.command = command;
  }

  /** For the request. A store may be silent for half of --timeout. */
  public ArchiveTimes limits() {
    long millis = Math.max(1, command.root().timeout().toMillis() / 2);
    return ArchiveTimes.newBuilder().setSilentMillis(millis).build();
  }

  public void add(List<Unsearched> more) {
    ranges = UnsearchedRanges.joined(ranges, more);
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** Adds the field {@code unsearched} to a summary, if anything was skipped. */
  public Json addTo(Json summary) {
    return isEmpty() ? summary : summary.putObjects("unsearched", ranges, SkippedMessages::toJson);
  }

  /**
   * Warns of the skipped messages.
   *
   * @throws CliError if any were skipped and none was found, because the command cannot know that
   *     there is none
   */
  public void report(boolean hasFound) {
    if (hasFound) {
      UnsearchedRanges.notes(ranges).forEach(note -> command.warn(Table.printable(note)));
    } else if (!isEmpty()) {
      throw new CliError(
          ExitCodes.UNAVAILABLE,
          "SEARCH_INCOMPLETE",
          "no message was found, but the search is incomplete. "
              + UnsearchedRanges.text(ranges)
              + " `keelmq doctor` shows the state of the archive, and a longer --timeout waits for a slow store");
    }
  }

  private static Json toJson(Unsearched range) {
    var json = new Json().put("topic", range.getTopic()).put("cause", range.getCause());
    return range.getMessages() == 0
        ? json
        : json.put("queue", range.getQueue())
            .put("from_offset", range.getFromOffset())
            .put("to_offset", range.getToOffset())
            .put("messages", range.getMessages())
            .put("first_time", MessageWriter.time(range.getFirstMillis()))
            .put("last_time", MessageWriter.time(range.getLastMillis()));
  }
}
