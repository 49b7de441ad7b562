package io.keelmq.client.cli;

import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.cli.base.Stop;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs command lines and keeps what they wrote. Topics, consumer groups and messages are those of
 * an embedded broker. Its machines are a {@link FakeTopology}.
 */
final class CommandLineRun implements BeforeEachCallback, AfterEachCallback {
  static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  final FakeTopology topology = new FakeTopology();
  SharedBroker broker;

  /** As the last command has named them. */
  String endpoints;

  /** Of the last command. */
  KeelClient client;

  final Map<String, String> variables = new TreeMap<>();
  InputStream in = new ByteArrayInputStream(new byte[0]);
  OutputStream outStream;
  boolean outIsCaptured;
  boolean inIsRedirected;
  private boolean terminal;
  private ByteArrayOutputStream out;
  private ByteArrayOutputStream err;

  private int brokerGroups = 1;

  CommandLineRun withBrokerGroups(int count) {
    brokerGroups = count;
    return this;
  }

  @Override
  public void beforeEach(ExtensionContext test) {
    broker = SharedBroker.of(test, brokerGroups);
  }

  @Override
  public void afterEach(ExtensionContext test) {
    broker.clear();
  }

  private Session connect(String named, Duration timeout) {
    endpoints = named;
    client = broker.connect();
    return new Session(client, topology);
  }

  int run(String... args) {
    out = new ByteArrayOutputStream();
    err = new ByteArrayOutputStream();
    var console =
        new Console(
            in,
            new Output(outStream == null ? out : outStream),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            variables,
            terminal && !inIsRedirected,
            terminal && !outIsCaptured,
            terminal,
            () -> NOW,
            new Stop());
    return KeelmqCommand.run(console, this::connect, args);
  }

  CommandLineRun stdin(String text) {
    in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /** Runs the next commands on a terminal, where the user types this line. */
  CommandLineRun answering(String line) {
    terminal = true;
    return stdin(line + "\n");
  }

  String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  List<String> outLines() {
    return out().lines().toList();
  }

  List<String> errLines() {
    return err.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
