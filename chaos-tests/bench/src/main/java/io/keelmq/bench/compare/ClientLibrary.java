package io.keelmq.bench.compare;

import com.google.gson.Gson;
import io.keelmq.bench.load.Checkout;
import io.keelmq.local.Distribution;
import io.keelmq.local.SystemCommand;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A client, with its {@link Adapter}. The adapters of other projects' clients are compiled at run
 * time, so the build does not depend on them.
 */
enum ClientLibrary {
  KEELMQ(KeelAdapter.class.getName(), 1, 20_000),
  REMOTING("RemotingAdapter", 8, 1_000),
  SDK("SdkAdapter", 8, 512),
  KAFKA("KafkaAdapter", 1, 20_000);

  final String adapter;

  /** The queues of a topic in each broker group. */
  final int queues;

  /** The most asynchronous sends without a receipt. */
  final int inFlight;

  ClientLibrary(String adapter, int queues, int inFlight) {
    this.adapter = adapter;
    this.queues = queues;
    this.inFlight = inFlight;
  }

  boolean supports(Workload load) {
    boolean isPlain = load.type() == Workload.Type.NORMAL && load.tags() == 1 && load.batch() == 1;
    boolean hasConsumer =
        load.consumer() == Workload.Receiver.QUICKEST || load.consumer() == Workload.Receiver.PUSH;
    return switch (this) {
      case REMOTING -> true;
      case SDK -> load.batch() == 1 && hasConsumer;
      case KEELMQ -> isPlain && hasConsumer;
      // Kafka refuses a message of over 1 MB by default.
      case KAFKA ->
          isPlain && load.consumer() == Workload.Receiver.QUICKEST && load.bytes() < 1_000_000;
    };
  }

  /**
   * The class path of the library. It includes RocketMQ's or Kafka's servers, which the first call
   * downloads.
   */
  String fetch() {
    return switch (this) {
      case KEELMQ -> Distribution.find().home() + "/lib/*";
      case REMOTING -> tool("rocketmq");
      // The SDK cannot create topics. Its jar comes first, because it has its own stubs.
      case SDK ->
          Checkout.file("target/sdk/java/rocketmq-client-java-5.2.0.jar")
              + File.pathSeparator
              + tool("rocketmq");
      case KAFKA -> tool("kafka");
    };
  }

  /** Compiles the adapter into a folder, and returns the class path of a {@link Driver}. */
  String compile(Path folder) {
    if (this == KEELMQ) {
      return fetch();
    }
    // The client runs with its own Netty and Protobuf. But its Gson is too old for records.
    String gson = Distribution.jarOrFolder(Gson.class).toString();
    String classPath =
        String.join(File.pathSeparator, folder.toString(), gson, fetch(), KEELMQ.fetch());
    var javac = new ArrayList<>(List.of(Distribution.jdk("javac")));
    Distribution.QUICK_START.forEach(option -> javac.add("-J" + option));
    javac.addAll(
        List.of(
            "-proc:none",
            "-d",
            folder.toString(),
            "-cp",
            classPath,
            "-sourcepath",
            Checkout.file("src/test/compare"),
            Checkout.file("src/test/compare/" + adapter + ".java")));
    SystemCommand.output(javac, Checkout.PREPARE_WITHIN);
    return classPath;
  }

  /** The class path of a tool of {@code scripts/tools}. */
  static String tool(String name) {
    return Checkout.tool(name) + "/lib/*";
  }
}
