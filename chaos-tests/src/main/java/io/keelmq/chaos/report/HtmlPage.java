package io.keelmq.chaos.report;

import com.google.common.html.HtmlEscapers;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParser;
import java.util.List;

/** A report as one page, without scripts and without other files. Stateless. */
final class HtmlPage {

  private static final String HEAD =
      """
      <!DOCTYPE html>
      <html lang="en"><meta charset="utf-8"><title>KeelMQ under faults</title>
      <style>
      body { font: 14px/1.4 system-ui, sans-serif; color: #1f2933; max-width: 1100px; margin: 2em auto; padding: 0 1em }
      h2 { font-size: 16px; margin-top: 2em } h3 { font-size: 14px }
      .passed { color: #166534 } .failed { color: #b91c1c }
      table { border-collapse: collapse; font-variant-numeric: tabular-nums }
      th, td { padding: 2px 10px; border-bottom: 1px solid #e4e7eb; text-align: right }
      th:first-child, td:first-child { text-align: left; white-space: nowrap }
      pre { white-space: pre-wrap; overflow-wrap: anywhere; max-height: 40em; overflow: auto }
      svg { width: 100%; font-size: 11px }
      </style>
      <h1>KeelMQ under faults</h1>
      """;

  private HtmlPage() {}

  static String of(ChaosReport report) {
    var page = new StringBuilder(HEAD);
    page.append(
        "<h2 class=\"%s\">%s</h2>\n"
            .formatted(report.holds() ? "passed" : "failed", escape(report.verdict())));
    page.append(tag("code", report.command()));
    report.skipped().forEach(reason -> page.append(tag("p", "Skipped: " + reason)));
    for (Part part : report.parts()) {
      page.append(tag("h2", part.name()));
      part.firstProblems()
          .forEach(problem ->
              page.append("<p class=\"failed\">").append(escape(problem)).append("</p>\n"));
      part.runTrace().ifPresent(runTrace -> page.append(new TimeLine(runTrace).html()));
      part.tables().forEach(table -> append(page, table));
      String figures =
          new GsonBuilder()
              .setPrettyPrinting()
              .disableHtmlEscaping()
              .create()
              .toJson(JsonParser.parseString(part.figures().toString()));
      page.append(part.runTrace().isPresent() ? "<details>" : "<details open>")
          .append(tag("summary", "Counts"))
          .append(tag("pre", figures))
          .append("</details>\n");
    }
    return page.append("</html>\n").toString();
  }

  static String escape(String text) {
    return HtmlEscapers.htmlEscaper().escape(text);
  }

  private static void append(StringBuilder page, FigureTable table) {
    page.append(tag("h3", table.title())).append("<table>").append(row("th", table.heads()));
    table.rows().forEach(cells -> page.append(row("td", cells)));
    page.append("</table>\n");
  }

  private static String row(String kind, List<String> cells) {
    return "<tr>"
        + String.join("", cells.stream().map(cell -> tag(kind, cell)).toList())
        + "</tr>\n";
  }

  private static String tag(String name, String text) {
    return "<" + name + ">" + escape(text) + "</" + name + ">";
  }
}
