package io.keelmq.bench.load;

import io.keelmq.local.ChildProcess;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A SeaweedFS with one bucket, as the S3 store of an archive. It has fixed ports, most of them
 * without a password, so it runs only in a {@link Sandbox}. Owned by one thread.
 */
public final class Seaweed implements AutoCloseable {
  public static final int PORT = 8333;
  private static final int TLS_PORT = 8443;
  public static final String SECRET = "secret-of-the-archive";

  /** The filer shows the bucket as a folder. */
  private static final String BUCKET_AT_FILER = "http://127.0.0.1:8888/buckets/archive/";

  private static final String USERS =
      """
      {"identities": [{
        "name": "keelmq",
        "credentials": [{"accessKey": "keelmq", "secretKey": "%s"}],
        "actions": ["Read", "Write", "List"]
      }]}
      """
          .formatted(SECRET);

  private final Path program;
  private final Path folder;
  private final List<String> tlsOptions = new ArrayList<>();
  private ChildProcess server;

  private Seaweed(Path program, Path folder) {
    this.program = program;
    this.folder = folder;
  }

  /**
   * Writes its files, and turns the sandbox's loopback interface on. It starts no server.
   *
   * @param tool the folder of {@code scripts/tools seaweedfs}
   */
  public static Seaweed create(Path tool, Path folder) throws IOException {
    if (!Sandbox.isInside()) {
      throw new IllegalStateException("SeaweedFS runs only in a sandbox");
    }
    SystemCommand.output(List.of("ip", "link", "set", "lo", "up"));
    Files.createDirectories(folder);
    Files.writeString(folder.resolve("users.json"), USERS);
    Files.writeString(
        folder.resolve("credentials"),
        "AWS_ACCESS_KEY_ID=keelmq\nAWS_SECRET_ACCESS_KEY=" + SECRET + "\n");
    return new Seaweed(tool.resolve("bin/weed"), folder.toAbsolutePath());
  }

  /**
   * The settings of a broker, without {@code archive.after}.
   *
   * @param port {@link #PORT}, or that of a relay
   */
  public Map<String, String> settings(int port) {
    return Map.of(
        "archive.url",
        "s3://archive/keelmq",
        "archive.s3.endpoint",
        "http://" + Node.HOST + ":" + port,
        "archive.s3.credentials",
        folder.resolve("credentials").toString());
  }

  /**
   * Lets it serve HTTPS too, from its next start.
   *
   * @return the {@link #settings} for that
   */
  public Map<String, String> useTls(Path certificate, Path key) {
    tlsOptions.addAll(
        List.of(
            "-s3.port.https=" + TLS_PORT, "-s3.cert.file=" + certificate, "-s3.key.file=" + key));
    var settings = new HashMap<>(settings(TLS_PORT));
    settings.put("archive.s3.endpoint", "https://" + Node.HOST + ":" + TLS_PORT);
    return settings;
  }

  /** Returns when it stores data. It keeps the objects of an earlier start. */
  public void start() {
    var command =
        new ProcessBuilder(
            program.toString(),
            "server",
            "-s3",
            "-dir=" + folder,
            "-ip=" + Node.HOST,
            "-ip.bind=" + Node.HOST,
            "-s3.config=users.json",
            "-s3.localSocket=s3.sock",
            "-filer.localSocket=filer.sock",
            "-master.telemetry=false",
            // Alone, it needs no election.
            "-master.peers=none",
            "-volume.max=100");
    command.command().addAll(tlsOptions);
    server = ChildProcess.start(command.directory(folder.toFile()), folder.resolve("weed.log"));
    if (!Waiting.until(Testbed.DEADLINE, () -> !server.isAlive() || works()) || !server.isAlive()) {
      throw new ClusterFailure("SeaweedFS has not started:\n" + server.tail());
    }
  }

  public void kill() {
    if (server != null) {
      server.kill();
    }
  }

  @Override
  public void close() {
    kill();
  }

  /** The first file creates the bucket. It is too large for the filer to keep it by itself. */
  private static boolean works() {
    return succeeds("PUT", BUCKET_AT_FILER + "probe", new byte[64 << 10])
        && succeeds("GET", "http://" + Node.HOST + ":" + PORT + "/healthz", new byte[0]);
  }

  private static boolean succeeds(String method, String url, byte[] body) {
    try {
      var call = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
      call.setReadTimeout(Math.toIntExact(Testbed.DEADLINE.toMillis()));
      call.setRequestMethod(method);
      if (body.length > 0) {
        call.setDoOutput(true);
        call.getOutputStream().write(body);
      }
      return call.getResponseCode() / 100 == 2;
    } catch (IOException e) {
      return false;
    }
  }
}
