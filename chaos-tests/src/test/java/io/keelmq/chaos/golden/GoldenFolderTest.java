package io.keelmq.chaos.golden;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.QueueOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens data folders that earlier versions wrote. See {@link GoldenFolder}. */
class GoldenFolderTest {

  private static final Path FOLDERS = Path.of("src/test/resources/golden");

  @TempDir Path folder;

  @Test
  void opensFoldersOfEveryEarlierVersion() throws Exception {
    List<Path> zips;
    try (var found = Files.list(FOLDERS)) {
      zips = found.filter(file -> file.toString().endsWith(".zip")).sorted().toList();
    }
    assertFalse(zips.isEmpty());
    for (Path zip : zips) {
      assertTrue(Files.size(zip) < 300_000, zip + " is too large for a repository");
      String version = zip.getFileName().toString().replace(".zip", "");

      var flaws = GoldenCheck.verify(zip, manifest(version), folder.resolve(version));

      assertEquals(List.of(), flaws, version);
    }
  }

  /** The manifest is what this version reads from the folder, as the test above shows. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "inherits from queue",
        "started with",
        "started at",
        "start undecided",
        "earlier queues have",
        "unannounced and tentative",
        "unannounced and decided",
        "ended before epoch",
        "golden-normal queue 0 generation 1",
        "dead letters %DLQ%",
        "topic golden|wide",
        "the broker chooses the queue",
        "group golden|www",
        "InheritSubscription of level 5",
        "SubscriptionsInherited of level 5",
        "AwaitMessageGroups of level 5",
        "StartSubscription of level 5",
        "SubscriptionAnnounced of level 5",
        "EndSubscription of level 5",
        "PutDeadLetterSettings of level 5",
        "retries of a consumer group",
        "sent back 1 times",
        "sent back 2 times",
        "sent back 16 times",
        "locked by",
        "SendMessages of level 5",
        "SetOffsets of level 5",
        "LockQueues of level 5",
        "UnlockQueues of level 5",
        "SendBack of level 5",
        "OpenGroupTopic of level 5",
        "ConvertConsumerGroup of level 5",
        "FinishDeadLetters of level 5",
        "PauseConsumerGroup of level 5",
        "TrimQueues of level 5",
        "SettleLeases of level 5",
        "with golden error",
        "finished letters",
        "is paused",
        "CreateTopic of level 5",
        "CreateConsumerGroup of level 5"
      })
  void level5HasEachOfItsRowsAndCommands(String kind) throws Exception {
    assertTrue(manifest("level-5").stream().anyMatch(line -> line.contains(kind)), kind);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "  starts [",
        "outbox of queue 0",
        "its original is WAITING",
        "its original is RESERVED",
        "its original is DEAD_LETTER",
        "a closed retry",
        "MarkRetries of level 6",
        "  deduplication ON",
        "  grew from 1 heads",
        "LocateSend of level 6",
        "StartOffsets of level 6",
        "NotePull of level 6",
        "AssignPops of level 6",
        "StartSubscription of level 6",
        "ImportOffsets of level 6",
        "ImportRetries of level 6",
        "SetOffsets of level 6",
        "SendMessages of level 6",
        "PlaceTopic of level 6",
        "HeldForwarded of level 6",
        "AlterTopic of level 6",
        "SetLimits of level 6",
        "SubscribeNames of level 6",
        "DemoteReplica of level 6"
      })
  void level6HasEachOfItsRowsAndCommands(String kind) throws Exception {
    assertTrue(manifest("level-6").stream().anyMatch(line -> line.contains(kind)), kind);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "is archived",
        "archive to entry",
        "1 retired of",
        "clocks moved from",
        "timer key order-1 cancels false",
        "timer key order-1 cancels true",
        "timer key order-2 cancels false delay 43200000",
        "has canaries",
        "withdrawn [3 5]",
        "missed 1 by SKIP",
        "unanswered 1",
        "for the reason PARKED",
        "hash " + QueueOrder.HASH,
        "member with filter odd",
        "used by the namespace",
        "1 expired",
        "ChangeArchive of level 7",
        "FollowClocks of level 7",
        "ConfirmTime of level 7",
        "SendMessages of level 7",
        "GrantLeases of level 7",
        "SettleLeases of level 7",
        "CreateConsumerGroup of level 7",
        "PauseConsumerGroup of level 7",
        "WithdrawMessage of level 7",
        "SetMemberFilters of level 7",
        "HandOver of level 7",
        "BindNamespace of level 7",
        "Guarded of level 7"
      })
  void level7HasEachOfItsRowsAndCommands(String kind) throws Exception {
    assertTrue(manifest("level-7").stream().anyMatch(line -> line.contains(kind)), kind);
  }

  @Test
  void detectsChangedAndMissingRows() throws Exception {
    var planted = new ArrayList<String>();
    for (String line : manifest("level-4")) {
      if (line.startsWith("    run 3 ")) {
        planted.add(line.substring(0, line.length() - 1) + "x");
      } else if (!line.startsWith("    ready ")) {
        planted.add(line.replace("g3 REMOVED", "g3 OPEN"));
      }
    }

    var flaws =
        GoldenCheck.verify(FOLDERS.resolve("level-4.zip"), planted, folder.resolve("planted"));

    assertTrue(flaws.stream().anyMatch(flaw -> flaw.contains("run 3 ")), flaws::toString);
    assertTrue(flaws.stream().anyMatch(flaw -> flaw.contains("ready ")), flaws::toString);
    assertTrue(flaws.stream().anyMatch(flaw -> flaw.contains("g3 OPEN")), flaws::toString);
  }

  private static List<String> manifest(String version) throws Exception {
    return Files.readAllLines(FOLDERS.resolve(version + ".manifest"));
  }
}
