package io.keelmq.chaos.report;

import io.keelmq.client.cli.base.Table;
import java.util.List;
import java.util.Locale;

/** Figures for people, on the terminal and in the page. Immutable. */
record FigureTable(String title, List<String> heads, List<List<String>> rows) {

  static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.2f", millis / 1e3);
  }

  String text() {
    var table = new Table(heads.toArray(String[]::new));
    rows.forEach(row -> table.row(row.toArray()));
    return title + "\n" + table;
  }
}
