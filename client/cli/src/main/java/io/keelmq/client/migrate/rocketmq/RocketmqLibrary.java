package io.keelmq.client.migrate.rocketmq;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loads {@link InstalledSdk} with the jars of a RocketMQ installation. Their libraries come before
 * KeelMQ's, which have other versions.
 */
public final class RocketmqLibrary extends URLClassLoader {
  private static final String SDK = RocketmqLibrary.class.getPackageName() + ".InstalledSdk";
  private static final String LOG_SETTINGS = "logback.xml";

  /** The settings of all topics are one answer, which can exceed the SDK's default of 16 MiB. */
  private static final int MAX_ANSWER_BYTES = 128 << 20;

  private RocketmqLibrary(URL[] jars) {
    super(jars, ClassLoader.getPlatformClassLoader());
  }

  /**
   * The classes stay loaded until the process ends.
   *
   * @param home an installation of 4.9 or 5.x; the servers may have another of these versions
   * @param nameServers separated by commas or semicolons
   * @param accessKey empty if RocketMQ has no users
   */
  public static Rocketmq connect(
      Path home, String nameServers, String accessKey, String secret, Optional<SourceTls> tls)
      throws IOException {
    List<String> addresses =
        Stream.of(nameServers.split("[,;\\s]", -1)).filter(each -> !each.isEmpty()).toList();
    if (addresses.isEmpty() || !addresses.stream().allMatch(RocketmqLibrary::isAddress)) {
      throw new IOException(
          "RocketMQ's name servers \"%s\": expected HOST:PORT".formatted(nameServers));
    }
    if (!accessKey.isEmpty() && secret.isEmpty()) {
      throw new IOException("RocketMQ's user " + accessKey + " needs a secret");
    }
    var rocketmq = new Rocketmq(load(home.resolve("lib"), accessKey, secret, tls), addresses);
    try {
      rocketmq.brokers();
      return rocketmq;
    } catch (IOException e) {
      rocketmq.close();
      throw e;
    }
  }

  private static boolean isAddress(String text) {
    return text.matches(".+:\\d{1,5}")
        && Integer.parseInt(text.substring(text.lastIndexOf(':') + 1)) <= 0xffff;
  }

  private static Sdk load(Path folder, String accessKey, String secret, Optional<SourceTls> tls)
      throws IOException {
    // The SDK would take the broker's log settings from the same folder. They print hundreds of
    // lines to the output, and open the log files of a broker that runs on this machine.
    System.getProperties().putIfAbsent("rmq.logback.configurationFile", LOG_SETTINGS);
    System.getProperties()
        .putIfAbsent("com.rocketmq.remoting.frameMaxLength", Integer.toString(MAX_ANSWER_BYTES));
    var jars = new ArrayList<URL>();
    jars.add(RocketmqLibrary.class.getProtectionDomain().getCodeSource().getLocation());
    Thread thread = Thread.currentThread();
    ClassLoader ours = thread.getContextClassLoader();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(folder, "*.jar")) {
      for (Path jar : found) {
        jars.add(jar.toUri().toURL());
      }
      var loader = new RocketmqLibrary(jars.toArray(URL[]::new));
      thread.setContextClassLoader(loader);
      return (Sdk)
          loader
              .loadClass(SDK)
              .getMethod("start", String.class, String.class, Optional.class)
              .invoke(null, accessKey, secret, tls);
    } catch (NoSuchFileException | ReflectiveOperationException | LinkageError e) {
      if (e.getCause() instanceof IOException refused) {
        throw refused;
      }
      throw new IOException(
          "expected the jars of RocketMQ 4.9 or 5.x in %s: %s"
              .formatted(folder, Objects.requireNonNullElse(e.getCause(), e)),
          e);
    } finally {
      thread.setContextClassLoader(ours);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    return name.startsWith("io.keelmq.") && !name.startsWith(SDK)
        ? RocketmqLibrary.class.getClassLoader().loadClass(name)
        : super.findClass(name);
  }

  /**
   * The SDK logs through Logback, which prints every line to the output unless it has this file.
   */
  @Override
  public URL findResource(String name) {
    return name.equals(LOG_SETTINGS)
        ? RocketmqLibrary.class.getResource("silent-logback.xml")
        : super.findResource(name);
  }
}
