package io.keelmq.client.migrate;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Objects;

/**
 * Loads {@link RocketmqSource} and {@link RocketmqBacklog} with the jars of a RocketMQ
 * installation. Their libraries come before KeelMQ's, which have other versions.
 */
public final class RocketmqLibrary extends URLClassLoader {
  private static final String SOURCE = RocketmqLibrary.class.getPackageName() + ".RocketmqSource";

  private static final String BACKLOG = RocketmqLibrary.class.getPackageName() + ".RocketmqBacklog";

  private RocketmqLibrary(URL[] jars) {
    super(jars, ClassLoader.getPlatformClassLoader());
  }

  /** The classes stay loaded until the process ends. */
  public static ImportSource connect(Path home, String nameServers, String accessKey, String secret)
      throws IOException {
    // The SDK would take the broker's log settings from the same folder. They print hundreds of
    // lines to the output, and open the log files of a broker that runs on this machine.
    System.getProperties().putIfAbsent("rmq.logback.configurationFile", "rmq.client.logback.xml");
    var jars = new ArrayList<URL>();
    jars.add(RocketmqLibrary.class.getProtectionDomain().getCodeSource().getLocation());
    try (DirectoryStream<Path> found = Files.newDirectoryStream(home.resolve("lib"), "*.jar")) {
      for (Path jar : found) {
        jars.add(jar.toUri().toURL());
      }
      var loader = new RocketmqLibrary(jars.toArray(URL[]::new));
      Thread.currentThread().setContextClassLoader(loader);
      return (ImportSource)
          loader
              .loadClass(SOURCE)
              .getMethod("connect", String.class, String.class, String.class)
              .invoke(null, nameServers, accessKey, secret);
    } catch (NoSuchFileException | ReflectiveOperationException | LinkageError e) {
      throw e.getCause() instanceof IOException refusal
          ? refusal
          : new IOException(
              "expected the jars of RocketMQ 5.1 or later in %s: %s"
                  .formatted(home.resolve("lib"), Objects.requireNonNullElse(e.getCause(), e)),
              e);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    return name.startsWith("io.keelmq.") && !name.startsWith(SOURCE) && !name.startsWith(BACKLOG)
        ? RocketmqLibrary.class.getClassLoader().loadClass(name)
        : super.findClass(name);
  }
}
