package io.keelmq.chaos.kills;

import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.replica.DamagedFolder;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.local.Waiting;
import io.keelmq.v1.JoinReplicaResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The life of the only replica of a group, as a program that may be killed in any part. It records
 * each acknowledged message. Arguments: a folder, a port, and the part to run.
 */
final class ReplicaScript {

  /** Lower than the incarnations that a leader assigns. */
  static final int GIVEN = 1_000_000_007;

  private static final int MESSAGES = 45;

  /** The number of retained messages, each followed by some that expire. */
  private static final int KEPT = 12;

  private static final int PASSING_EACH = 3;

  /** The part to run. */
  enum Part {
    /** Creates its group, and takes messages and two snapshots. */
    SERVE,
    /** Takes messages that mostly expire soon, and frees disk space until it is killed. */
    FREE_SPACE,
    /** Archives its messages, and deletes some of them there, until it is killed. */
    ARCHIVE,
    /** Quarantines the data of a replica that has served. */
    SET_ASIDE,
    /** Receives an incarnation, like an empty replica of an existing group. */
    JOIN
  }

  private ReplicaScript() {}

  static Path data(Path folder) {
    return folder.resolve("data");
  }

  static Path bucket(Path folder) {
    return folder.resolve("bucket");
  }

  private static Path notes(Path folder) {
    return folder.resolve("acked");
  }

  /** The port that an earlier child used in this folder. */
  static int port(Path folder) throws IOException {
    return Integer.parseInt(Files.readString(folder.resolve("port")));
  }

  static int acked(Path folder) throws IOException {
    return Files.exists(notes(folder)) ? (int) Files.size(notes(folder)) : 0;
  }

  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    int port = Integer.parseInt(arguments[1]);
    Files.writeString(folder.resolve("port"), arguments[1]);
    switch (Part.valueOf(arguments[2])) {
      case SERVE -> serve(folder, port);
      case FREE_SPACE -> freeSpace(folder, port);
      case ARCHIVE -> archive(folder, port);
      case SET_ASIDE -> quarantine(data(folder), port);
      case JOIN -> {
        try (var one = new OneReplica(data(folder), port)) {
          join(one, port);
        }
      }
    }
  }

  static void serve(Path folder, int port) throws IOException, UnusableFolderException, Refused {
    try (var one = new OneReplica(data(folder), port)) {
      one.begin();
      for (int number = 1; number <= MESSAGES; number++) {
        send(one, folder, number);
        if (number == MESSAGES / 3 || number == MESSAGES * 2 / 3) {
          // After the second snapshot, the log begins after the first.
          one.snapshot();
        }
      }
    }
  }

  private static void send(OneReplica one, Path folder, int number) throws IOException {
    one.send(number);
    Files.writeString(notes(folder), ".", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private static void freeSpace(Path folder, int port)
      throws IOException, UnusableFolderException, Refused {
    try (var one = new OneReplica(data(folder), port)) {
      one.begin();
      one.beginPassing();
      int passing = 0;
      for (int number = 1; number <= KEPT; number++) {
        send(one, folder, number);
        for (int i = 0; i < PASSING_EACH; i++) {
          one.sendPassing(++passing);
        }
      }
      one.snapshot();
      send(one, folder, KEPT + 1);
      one.snapshot();
      // The replica checks about once a second what it can free.
      Waiting.pause(OneReplica.DEADLINE);
    }
  }

  private static void archive(Path folder, int port)
      throws IOException, UnusableFolderException, Refused {
    try (var archive = OneReplica.archiveIn(bucket(folder));
        var one = new OneReplica(data(folder), port, archive)) {
      one.begin();
      one.beginPassing();
      for (int number = 1; number <= KEPT; number++) {
        send(one, folder, number);
      }
      // Some segments have only these, and the last of them stay until their topic is deleted.
      for (int number = 1; number <= PASSING_EACH; number++) {
        one.sendPassing(number);
      }
      one.raiseTo(Feature.PROVED_STORE);
      one.sendToArchive(KEPT + 1);
      one.deletePassing();
      Waiting.pause(OneReplica.DEADLINE);
    }
  }

  static void quarantine(Path data, int port) throws IOException, UnusableFolderException {
    try (var held = DamagedFolder.take(OneReplica.options(data, port))) {
      held.quarantine();
    }
  }

  static void join(OneReplica one, int port) throws Refused {
    one.replica()
        .membership()
        .take(
            JoinReplicaResponse.newBuilder()
                .setPlan(OneReplica.plan(port, GIVEN).toProto())
                .setIncarnation(GIVEN)
                .build());
  }
}
