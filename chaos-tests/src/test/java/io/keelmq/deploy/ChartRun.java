package io.keelmq.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Sandbox;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The steps of docs/kubernetes.md, and the loss of the leader's machine. It is a program, because
 * it runs in a {@link Sandbox}. The arguments are the kind, a folder with the manifests, and the
 * distribution.
 */
final class ChartRun {

  enum Kind {
    PLAIN,
    ALL_PARTS
  }

  static final String MANIFESTS = "manifests.json";

  private static final List<String> BROKERS = List.of("keelmq-0", "keelmq-1", "keelmq-2");
  private static final List<String> NAME_SERVERS = List.of("keelmq-ns-0", "keelmq-ns-1");
  private static final List<String> BALANCERS = List.of("keelmq-stable-0", "keelmq-stable-1");
  private static final List<String> APPLICATION = List.of(Pods.APPLICATION);

  private final Path folder;
  private final Manifests manifests;
  private final Volumes volumes;
  private final Pods pods;

  private ChartRun(Path folder, Path distribution) throws IOException {
    this.folder = folder;
    manifests = Manifests.read(folder.resolve(MANIFESTS));
    volumes = new Volumes(folder, manifests);
    pods = Pods.create(folder, distribution, manifests, volumes);
  }

  /** The end of this program ends all pods. */
  public static void main(String[] arguments) throws Exception {
    if (!Sandbox.isInside()) {
      System.exit(Sandbox.run(ChartRun.class, List.of(arguments)));
    }
    Sandbox.endWithOutside();
    var run = new ChartRun(Path.of(arguments[1]), Path.of(arguments[2]));
    if (Kind.valueOf(arguments[0]) == Kind.PLAIN) {
      run.plain();
    } else {
      run.allParts();
    }
  }

  private void plain() throws IOException {
    formCluster();
    String options = "--endpoints=keelmq-ns-0.keelmq-ns:9876,keelmq-ns-1.keelmq-ns:9876";

    replaceLeader(options);

    assertEquals(List.of("before", "after"), read(options));
  }

  private void allParts() throws IOException {
    Secrets.createUsers(volumes.secret("keelmq-users"));
    Path authority = Secrets.issueCertificates(folder, manifests, volumes);
    formCluster();
    Progress.untilDespite(ClusterFailure.class, () -> operate("doctor --production"), any -> true);
    String anonymous = "--endpoints=keelmq-stable.mq.svc:9876 --tls-ca=" + authority;
    String options = anonymous + " --access-key=shop --secret-file=" + addUser();
    pods.cut(APPLICATION, BROKERS);
    pods.cut(APPLICATION, NAME_SERVERS);

    String returned = replaceLeader(options);
    // HAProxy can reach only the broker with the new address.
    pods.cut(BALANCERS, BROKERS.stream().filter(pod -> !pod.equals(returned)).toList());

    assertEquals(
        List.of("before", "after"),
        Progress.untilDespite(ClusterFailure.class, () -> read(options), any -> true));
    String refusal = assertThrows(ClusterFailure.class, () -> read(anonymous)).getMessage();
    assertTrue(refusal.contains("credentials"), refusal);
  }

  private void formCluster() throws IOException {
    for (String pod : pods.names()) {
      pods.start(pod);
    }
    pods.names().forEach(pod -> pods.await(pod, "livenessProbe"));
    operate("cluster init");
    pods.names().forEach(pod -> pods.await(pod, "readinessProbe"));
    operate("topic create orders --queues 1");
  }

  /** Returns the file with its secret. */
  private Path addUser() throws IOException {
    pods.exec("keelmq-0", "openssl rand -out /tmp/shop -hex 24");
    operate("user create shop --new-secret-file /tmp/shop");
    operate("acl set shop Topic:orders --actions Pub,Sub");
    return Files.writeString(folder.resolve("shop"), pods.exec("keelmq-0", "cat /tmp/shop"));
  }

  /** Sends before and after the death of the leader, and returns its pod when it is ready again. */
  private String replaceLeader(String options) throws IOException {
    // A new user needs a moment to reach all servers.
    Progress.untilDespite(ClusterFailure.class, () -> read(options), List::isEmpty);
    apply("send --topic orders before " + options);
    assertEquals(List.of("before"), read(options));
    JsonElement status = JsonParser.parseString(operate("cluster status -o json"));
    String leader = Manifests.text(Manifests.list(status, "groups").get(0), "leader_node");

    pods.kill(leader);
    apply("send --topic orders after " + options);

    pods.start(leader);
    pods.await(leader, "readinessProbe");
    return leader;
  }

  private List<String> read(String options) {
    return apply("read --topic orders --from earliest --raw " + options).lines().toList();
  }

  private String operate(String arguments) {
    return pods.exec("keelmq-0", "keelmq " + arguments + " --timeout 40s");
  }

  private String apply(String arguments) {
    return pods.application("keelmq " + arguments + " --timeout 40s");
  }
}
