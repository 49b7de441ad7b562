package io.keelmq.broker.simulation.world;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;

/** What happened in a run, in order. The limit on the steps of a run bounds its size. */
public final class Trace {

  private record Line(long nanos, String who, Object what) {

    String text() {
      String content =
          what instanceof MessageOrBuilder message
              ? message.getDescriptorForType().getName()
                  + " "
                  + TextFormat.printer().emittingSingleLine(true).printToString(message)
              : what.toString();
      return String.format(Locale.ROOT, "%11.6f %s: %s", nanos / 1e9, who, content);
    }
  }

  private final ArrayDeque<Line> lines = new ArrayDeque<>();
  private final int keptLines;

  Trace(int keptLines) {
    this.keptLines = keptLines;
  }

  void add(long nanos, String who, Object what) {
    if (lines.size() == keptLines) {
      lines.remove();
    }
    lines.add(new Line(nanos, who, what));
  }

  public List<String> all() {
    return last(lines.size());
  }

  public List<String> last(int count) {
    return lines.stream().skip(Math.max(0, lines.size() - count)).map(Line::text).toList();
  }
}
