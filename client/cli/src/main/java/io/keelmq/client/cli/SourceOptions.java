package io.keelmq.client.cli;

import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Console;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.RocketmqLibrary;
import io.keelmq.client.migrate.rocketmq.SourceTls;
import io.keelmq.client.migrate.source.NotInSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options that name the RocketMQ from which {@code keelmq import} copies. */
final class SourceOptions {
  @Option(
      names = "--from",
      required = true,
      paramLabel = "HOST:PORT",
      description = "RocketMQ's name servers")
  String from;

  @Option(
      names = "--rocketmq-home",
      required = true,
      paramLabel = "FOLDER",
      description = "an installation of RocketMQ 4.9 or 5, whose SDK is used")
  Path home;

  @Option(names = "--topics", split = ",", paramLabel = "TOPIC", description = "default: all")
  List<String> only = List.of();

  @Option(names = "--from-tls", description = "connect to RocketMQ with TLS")
  boolean tls;

  @Option(
      names = "--from-tls-ca",
      paramLabel = "FILE",
      description = "the authority of RocketMQ's certificates; default: they are not verified")
  Optional<Path> authority = Optional.empty();

  @Option(
      names = "--from-tls-certificate",
      paramLabel = "FILE",
      description = "a client certificate for RocketMQ")
  Optional<Path> certificate = Optional.empty();

  @Option(names = "--from-tls-key", paramLabel = "FILE", description = "its key")
  Optional<Path> key = Optional.empty();

  @FunctionalInterface
  interface Work {
    void run(Rocketmq source) throws IOException;
  }

  /** Connects, runs the work and closes the connection. */
  void with(Console console, Work work) {
    Map<String, String> variables = console.variables();
    try (Rocketmq source =
        RocketmqLibrary.connect(
            home,
            from,
            variables.getOrDefault("ROCKETMQ_ACCESS_KEY", ""),
            variables.getOrDefault("ROCKETMQ_SECRET", ""),
            tls())) {
      work.run(source);
    } catch (NotInSource e) {
      throw new CliError(ExitCodes.NOT_FOUND, e.code().name(), e.getMessage(), e);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Each of the files turns TLS on. */
  private Optional<SourceTls> tls() {
    if (certificate.isPresent() != key.isPresent()) {
      throw CliError.usage("expected both --from-tls-certificate and --from-tls-key, or neither");
    }
    return tls || authority.isPresent() || certificate.isPresent()
        ? Optional.of(new SourceTls(authority, certificate, key))
        : Optional.empty();
  }

  static CliError failure(IOException why) {
    return new CliError(ExitCodes.FAILED, "IMPORT_FAILED", why.getMessage(), why);
  }
}
