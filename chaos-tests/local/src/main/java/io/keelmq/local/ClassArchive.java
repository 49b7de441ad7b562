package io.keelmq.local;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.cli.KeelmqMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Writes the classes that a broker and the command line load into an archive for class data
 * sharing. A broker then starts with a third less CPU time. The archive fits only these jars and
 * this JDK.
 */
public final class ClassArchive {

  private static final String FILE = "lib/classes.jsa";

  private ClassArchive() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    Path archive = Distribution.find().home().resolve(FILE);
    Path list = Files.createTempFile("keelmq-", ".classes");
    var classes = new LinkedHashSet<String>();
    Files.deleteIfExists(archive);
    try (var scratch =
        ScratchCluster.create(
            options ->
                options.withBrokers(1).withBrokerJvm(List.of("-XX:DumpLoadedClassList=" + list)))) {
      scratch.cluster().start(LocalCluster.START_DEADLINE);
      sendAndReceive(scratch.cluster());
      classes.addAll(ofCommandLine(scratch.cluster()));
    }
    classes.addAll(Files.readAllLines(list));
    // Later JDKs number the classes, and the numbers of two lists collide.
    Files.write(
        list,
        classes.stream().map(line -> line.replaceFirst(" id: \\d+$", "")).distinct().toList());
    List<String> dump =
        Distribution.find()
            .javaCommand(
                ClassArchive.class,
                List.of(
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + list,
                    "-XX:SharedArchiveFile=" + archive));
    boolean written = runs(dump);
    Files.delete(list);
    if (!written) {
      System.err.println("this JDK wrote no class archive: nodes start without one");
    }
  }

  private static List<String> ofCommandLine(LocalCluster cluster)
      throws IOException, InterruptedException {
    Path list = cluster.dir().resolve("keelmq.classes");
    var command =
        new ArrayList<>(
            Distribution.find()
                .javaCommand(
                    KeelmqMain.class,
                    List.of("-XX:TieredStopAtLevel=1", "-XX:DumpLoadedClassList=" + list)));
    command.addAll(List.of("group", "show", "g", "--endpoints", cluster.endpoints()));
    return runs(command) ? Files.readAllLines(list) : List.of();
  }

  private static boolean runs(List<String> command) throws IOException, InterruptedException {
    return new ProcessBuilder(command)
            .inheritIO()
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }

  private static void sendAndReceive(LocalCluster cluster) {
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().createTopic("t", 1);
      try (var producer = client.producer().open();
          var consumer = client.consumer().group("g").topic("t").open()) {
        producer.sendSync(OutgoingMessage.of("t", "m"));
        consumer.receive(1, LocalCluster.START_DEADLINE).forEach(message -> message.ack().join());
      }
    }
  }

  /** A JVM with other jars ignores the archive. */
  static List<String> jvmOptions(Path home) {
    Path archive = home.resolve(FILE);
    return Files.isRegularFile(archive)
        ? List.of("-XX:SharedArchiveFile=" + archive, "-Xlog:cds=off")
        : List.of();
  }
}
