package io.keelmq.local;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import javax.tools.ToolProvider;

/**
 * A distribution of fake programs, which run as real processes and only answer {@code /ready} like
 * a broker or a name server. It is compiled when a test needs it. A broker is uninitialized until
 * its data folder has a file {@code initialized}. The leader is n1.
 */
final class FakeDistribution {

  private static final String SOURCE =
      """
      package %s;
      import com.sun.net.httpserver.HttpServer;
      import java.net.InetSocketAddress;
      import java.nio.charset.StandardCharsets;
      import java.nio.file.*;
      import java.util.*;
      public final class %s {
        public static void main(String[] args) throws Exception {
          var settings = new HashMap<String, String>();
          for (String arg : args) {
            settings.put(arg.substring(0, arg.indexOf('=')), arg.substring(arg.indexOf('=') + 1));
          }
          System.out.println("starting " + settings);
          String node = settings.getOrDefault("node", "");
          if (node.equals(settings.get("fails"))) {
            System.out.println("ERROR no reason to live");
            System.exit(3);
          }
          if ("true".equals(settings.get("stubborn"))) {
            // The signal is heard and nothing comes of it.
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
              try { new java.util.concurrent.CountDownLatch(1).await(); } catch (InterruptedException e) { }
            }));
          }
          Path data = Path.of(settings.getOrDefault("data.dir", "."));
          String[] ops = settings.get("ops.listen").split(":");
          var server = HttpServer.create(new InetSocketAddress(ops[0], Integer.parseInt(ops[1])), 0);
          server.createContext("/ready", call -> {
            boolean started = node.isEmpty() || "true".equals(settings.get("auto")) || Files.exists(data.resolve("initialized"));
            String role = node.isEmpty() ? "NAME_SERVER"
                : !started ? "UNINITIALIZED" : node.equals("n1") ? "LEADER" : "FOLLOWER";
            byte[] body = ("{\\"ready\\":" + started + ",\\"role\\":\\"" + role
                + "\\",\\"reason\\":\\"" + (started ? "" : "waits for init") + "\\"}")
                .getBytes(StandardCharsets.UTF_8);
            call.sendResponseHeaders(started ? 200 : 503, body.length);
            call.getResponseBody().write(body);
            call.close();
          });
          server.start();
        }
      }
      """;

  /** Empty until the first test needs it. Guarded by the class. */
  private static byte[] jarBytes = {};

  private FakeDistribution() {}

  static synchronized Distribution in(Path folder) throws IOException {
    if (jarBytes.length == 0) {
      jarBytes = compile(folder);
    }
    Files.write(Files.createDirectories(folder.resolve("lib")).resolve("fake.jar"), jarBytes);
    Path conf = Files.createDirectories(folder.resolve("conf"));
    for (Node.Role role : Node.Role.values()) {
      Files.writeString(
          conf.resolve(role.jvmFile()),
          "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData");
    }
    return Distribution.at(folder);
  }

  private static byte[] compile(Path folder) throws IOException {
    Path source = Files.createDirectories(folder.resolve("source"));
    Path classes = Files.createDirectories(folder.resolve("classes"));
    var bytes = new ByteArrayOutputStream();
    var files = List.of(Node.Role.BROKER.mainClass(), Node.Role.NAME_SERVER.mainClass());
    try (var jar = new JarOutputStream(bytes)) {
      for (String main : files) {
        int dot = main.lastIndexOf('.');
        Path file = source.resolve(main.substring(dot + 1) + ".java");
        Files.writeString(file, SOURCE.formatted(main.substring(0, dot), main.substring(dot + 1)));
        int exit =
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-proc:none",
                    "-cp",
                    classes.toString(),
                    "-XDstringConcat=inline",
                    "-d",
                    classes.toString(),
                    file.toString());
        if (exit != 0) {
          throw new IOException("the fake program does not compile");
        }
        String entry = main.replace('.', '/') + ".class";
        jar.putNextEntry(new JarEntry(entry));
        jar.write(Files.readAllBytes(classes.resolve(entry)));
      }
    }
    return bytes.toByteArray();
  }

  /** Initializes the brokers by creating this file. */
  static BrokerGroupBootstrap bootstrap(Path clusterDir) {
    return (endpoints, nodes, deadline) -> {
      try {
        for (String node : nodes) {
          Path data = Files.createDirectories(NodeLauncher.dataDir(clusterDir, node));
          Files.writeString(data.resolve("initialized"), endpoints);
        }
      } catch (IOException e) {
        throw new ClusterFailure(ClusterFailure.Kind.FAILED, "no data folder", e);
      }
    };
  }
}
