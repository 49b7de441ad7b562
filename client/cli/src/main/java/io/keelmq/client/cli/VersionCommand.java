package io.keelmq.client.cli;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.common.Build;
import io.keelmq.common.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** {@code keelmq version}. */
@Command(name = "version", description = "Prints the version of this program.")
final class VersionCommand extends CliCommand implements IVersionProvider {

  @Override
  protected void run() {
    printResult(
        new Json()
            .put("version", Build.version(KeelmqMain.class))
            .put("java_version", Runtime.version().toString())
            .put("commit", Build.commit(KeelmqMain.class)),
        getVersion()[0]);
  }

  @Override
  public String[] getVersion() {
    return new String[] {Build.describe(KeelmqMain.class)};
  }
}
