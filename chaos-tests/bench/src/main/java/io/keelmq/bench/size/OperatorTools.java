package io.keelmq.bench.size;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keelmq.bench.load.JsonLines;
import io.keelmq.client.doctor.OpsResponse;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * Uses the metrics, the console and the doctor. A tool that gives no answer is a {@link
 * ClusterFailure}.
 */
record OperatorTools(Trial trial) {

  private static final int SHOWN_FINDINGS = 5;

  /** The series of the leader's lag metric whose groups have this prefix. */
  int groupsWithLag(String prefix) {
    String label = "group=\"" + prefix;
    return OpsResponse.get(
            ops(),
            "/metrics",
            trial.patience(),
            line -> line.startsWith("keelmq_group_lag{") && line.contains(label))
        .filter(OpsResponse::isOk)
        .orElseThrow(() -> new ClusterFailure("the leader has not served its metrics"))
        .lines()
        .size();
  }

  /** Fetches the data of the console's lists of topics and groups. */
  void openConsole() {
    try {
      var call =
          (HttpURLConnection)
              URI.create("http://" + ops() + "/console/api/activity").toURL().openConnection();
      int millis = Math.toIntExact(trial.patience().toMillis());
      call.setConnectTimeout(millis);
      call.setReadTimeout(millis);
      call.setRequestProperty("X-KeelMQ-Session", "none");
      call.setDoOutput(true);
      call.getOutputStream().write("{}".getBytes(StandardCharsets.UTF_8));
      try (var answer = call.getInputStream()) {
        trial
            .card()
            .add(
                "console_answer_bytes",
                (double) answer.transferTo(OutputStream.nullOutputStream()));
      }
    } catch (IOException e) {
      throw new ClusterFailure("the console has failed: " + e, e);
    }
  }

  /**
   * Runs the doctor of the servers' distribution, and prints its first findings to standard error.
   */
  int criticalFindings() {
    List<JsonElement> findings = doctor().getAsJsonArray("findings").asList();
    findings.stream()
        .limit(SHOWN_FINDINGS)
        .forEach(finding -> System.err.println("doctor: " + finding));
    return (int)
        findings.stream()
            .filter(finding ->
                finding.getAsJsonObject().get("severity").getAsString().equals("critical"))
            .count();
  }

  private JsonObject doctor() {
    Path home = trial.servers().home();
    var command =
        new ProcessBuilder(
            home + "/bin/keelmq",
            "doctor",
            "--endpoints",
            trial.cluster().endpoints(),
            "-o",
            "json");
    command.environment().put("KEELMQ_HOME", home.toString());
    try {
      JsonLines result = JsonLines.of(command, trial.patience());
      return result.lines().stream()
          .filter(line -> line.has("findings"))
          .findAny()
          .orElseThrow(() ->
              new ClusterFailure(
                  "the doctor has ended with exit code " + result.exitCode() + " and no result"));
    } catch (IOException e) {
      throw new ClusterFailure("cannot run the doctor: " + e, e);
    }
  }

  private String ops() {
    return trial.cluster().leader().ops().toString();
  }
}
