package io.keelmq.client.cli;

import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.Output;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.cli.base.Stop;
import io.keelmq.common.ConfigurationException;
import io.keelmq.common.ProcessCharset;
import io.keelmq.server.DnsCaches;
import io.keelmq.server.GrpcLog;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;

/** The {@code keelmq} program: connects the command line to its process. */
public final class KeelmqMain {
  /** Time limit after a signal to write and commit the work in progress. */
  private static final Duration STOP_PATIENCE = Duration.ofSeconds(3);

  private KeelmqMain() {}

  public static void main(String[] args) {
    DnsCaches.shorten();
    GrpcLog.warningsOnly();
    try {
      for (String argument : args) {
        ProcessCharset.require("\"" + argument + "\"", argument);
      }
    } catch (ConfigurationException e) {
      // Otherwise the message would differ from what the user typed.
      System.err.println("keelmq: " + FailureMessages.oneLine(e.getMessage()));
      System.exit(ExitCodes.USAGE);
    }
    var stop = new Stop();
    // System.out would hide that the reader closed the pipe, and would flush after every line.
    var console =
        new Console(
            new FileInputStream(FileDescriptor.in),
            new Output(new FileOutputStream(FileDescriptor.out)),
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
            System.getenv(),
            Boolean.getBoolean("keelmq.terminal.in"),
            Boolean.getBoolean("keelmq.terminal.out"),
            Boolean.getBoolean("keelmq.terminal.err"),
            InstantSource.system(),
            System::nanoTime,
            stop);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> stop.request(STOP_PATIENCE), "keelmq-stop"));
    int exitCode = KeelmqCommand.run(console, Session::connect, args);
    stop.finished();
    System.exit(exitCode);
  }
}
