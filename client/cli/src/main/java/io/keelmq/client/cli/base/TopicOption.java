package io.keelmq.client.cli.base;

import picocli.CommandLine.Option;

/** The topic that a command applies to. */
public final class TopicOption {
  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      required = true,
      converter = Converters.TopicName.class)
  public String name;
}
