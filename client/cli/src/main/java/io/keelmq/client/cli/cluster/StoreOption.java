package io.keelmq.client.cli.cluster;

import io.keelmq.client.cli.base.Console;
import io.keelmq.common.BackupObjects.StoreAccess;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Option;

/** How this machine reaches the store of an archive. A command includes it as a picocli mixin. */
final class StoreOption {
  @Option(
      names = "--store",
      paramLabel = "KEY=VALUE",
      description =
          "a broker's setting for the archive's store, such as archive.url or archive.s3.credentials")
  Map<String, String> settings = new TreeMap<>();

  StoreAccess access(Console console) {
    return new StoreAccess(settings, console.variables());
  }
}
