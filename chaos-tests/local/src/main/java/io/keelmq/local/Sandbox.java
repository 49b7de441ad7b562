package io.keelmq.local;

import io.keelmq.common.Daemons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Runs a program again in new network, mount and process namespaces. They have no link to the
 * machine's network. When the program ends, in whatever way, the kernel kills the processes in them
 * and deletes their bridges, rules and mounts. Stateless.
 */
public final class Sandbox {

  /** A system property of the program inside: the network namespace of the one outside. */
  private static final String OUTSIDE = "keelmq.chaos.outside";

  private static final List<String> UNSHARE =
      List.of("unshare", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child");
  private static final long END_SECONDS = 30;

  private Sandbox() {}

  /** Why this process cannot create a sandbox with a network. Empty if it can. */
  public static Optional<String> obstacle() {
    var probe = new ArrayList<>(UNSHARE);
    probe.addAll(
        List.of(
            "sh",
            "-c",
            "ip link add probe type bridge && nft add table bridge probe && ss -V && nsenter -V"));
    return Optional.of(SystemCommand.run(probe.toArray(String[]::new)))
        .filter(error -> !error.isEmpty());
  }

  public static boolean isInside() {
    String outside = System.getProperty(OUTSIDE);
    return outside != null && ProcessHandle.current().pid() == 1 && !outside.equals(namespace());
  }

  /** Runs a main class with the options of this JVM in a sandbox, and returns its exit code. */
  public static int run(Class<?> main, List<String> arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(UNSHARE);
    command.add(Distribution.jdk("java"));
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.add("-D" + OUTSIDE + "=" + namespace());
    // The program must find a broker at its new address at once. gRPC reads the second property.
    command.addAll(List.of("-Dsun.net.inetaddr.ttl=0", "-Dnetworkaddress.cache.ttl=0"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(arguments);
    Process inside =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE).start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> end(inside), "end-sandbox"));
    return inside.waitFor();
  }

  /**
   * Ends the program inside when its input ends, which also happens if the one outside is killed.
   */
  public static void endWithOutside() {
    Daemons.thread(
            () -> {
              try {
                System.in.readAllBytes();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              } finally {
                Runtime.getRuntime().exit(ClusterFailure.Kind.FAILED.exitCode());
              }
            },
            "watch-outside")
        .start();
  }

  private static void end(Process inside) {
    try {
      inside.getOutputStream().close();
      inside.waitFor(END_SECONDS, TimeUnit.SECONDS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      inside.destroyForcibly();
    }
  }

  private static String namespace() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
