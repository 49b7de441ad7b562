package io.keelmq.sdk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** RocketMQ's Go client v2, which uses the Remoting protocol. Stateless. */
final class RemotingGo {

  static final Path MODULE = Toolchain.MODULE.resolve("src/test/remoting/go");

  private RemotingGo() {}

  /** Builds a program with the client's version in {@link #MODULE}, and returns its command. */
  static List<String> program(Path source) throws IOException, InterruptedException {
    Toolchain.GO.fetch();
    Path folder = Files.createTempDirectory(Files.createDirectories(Toolchain.BUILD), "go");
    String binary = folder.resolve("program").toString();
    CachedTool.install(MODULE, "go", "build", "-o", binary, source.toString());
    return List.of(binary);
  }
}
