package io.keelmq.bench;

import com.google.gson.Gson;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The results as a table, as JSON and as a plot. */
record Report(List<Sample> samples, Json machine) {

  private static final int ROW_PIXELS = 58;
  private static final int BAR_PIXELS = 420;

  void write(Path folder) throws IOException {
    Files.writeString(folder.resolve("table.txt"), table());
    Files.writeString(folder.resolve("plot.svg"), plot());
    var lines = new ArrayList<>(List.of(new Json().put("machine", machine).toString()));
    var gson = new Gson();
    samples.forEach(each -> lines.add(gson.toJson(each)));
    Files.write(folder.resolve("results.jsonl"), lines);
  }

  String table() {
    var table = new Table("LOAD", "FIGURE", "ROUNDS", "KEELMQ", "OTHER", "", "RATIO");
    for (Row row : Row.of(samples)) {
      table.row(
          row.scenario().title,
          row.figure().title,
          row.ours().size(),
          median(row.ours()),
          row.other(),
          median(row.theirs()),
          ratio(row.ratios()));
    }
    return table + "\nmachine: " + machine + "\n";
  }

  private static String median(List<Double> values) {
    double median = Row.median(values);
    return values.isEmpty()
        ? ""
        : String.format(Locale.ROOT, median < 100 ? "%.1f" : "%,.0f", median);
  }

  private static String ratio(List<Double> ratios) {
    return ratios.isEmpty()
        ? ""
        : String.format(
            Locale.ROOT,
            "%.2fx (%.2f to %.2f)",
            Row.median(ratios),
            ratios.get(0),
            ratios.get(ratios.size() - 1));
  }

  /** A bar for each median, and a dot for each round. */
  String plot() {
    var shapes = new StringBuilder();
    int y = 20;
    for (Row row : Row.of(samples)) {
      double most =
          Stream.concat(row.ours().stream(), row.theirs().stream()).reduce(0.0, Math::max);
      shapes
          .append(text(10, y, row.scenario().title + ": " + row.figure().title))
          .append(bar(y + 6, Sample.KEELMQ, "#4c9be8", row.ours(), most))
          .append(bar(y + 22, row.other(), "#bbb", row.theirs(), most));
      y += ROW_PIXELS;
    }
    return "<svg xmlns='http://www.w3.org/2000/svg' width='640' height='"
        + (y + 10)
        + "' font-family='sans-serif' font-size='12'>\n<rect width='100%' height='100%' fill='white'/>\n"
        + shapes
        + text(10, y, machine.toString())
        + "</svg>\n";
  }

  private static String bar(int y, String name, String colour, List<Double> values, double most) {
    if (values.isEmpty()) {
      return "";
    }
    var shapes =
        new StringBuilder(
            "<rect x='10' y='%s' width='%s' height='13' fill='%s'/>"
                .formatted(y, Math.round(BAR_PIXELS * Row.median(values) / most), colour));
    for (double value : values) {
      shapes.append(
          "<circle cx='%s' cy='%s' r='2'/>"
              .formatted(10 + Math.round(BAR_PIXELS * value / most), y + 6));
    }
    return shapes + text(BAR_PIXELS + 20, y + 11, name + " " + median(values));
  }

  private static String text(int x, int y, String text) {
    return "<text x='%s' y='%s'>%s</text>\n"
        .formatted(x, y, text.replace("&", "&amp;").replace("<", "&lt;"));
  }
}
