package io.keelmq.broker.serve.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.grpc.StatusRuntimeException;
import io.keelmq.broker.serve.api.testing.ApiCluster;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.common.StatusDetails;
import io.keelmq.v1.ArchiveGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.KeepBackupRequest;
import io.keelmq.v1.Origin;
import io.keelmq.v1.log.BackupHold;
import io.keelmq.v1.log.ChangeArchive;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ArchiveServiceTest {

  private static final long WEEK_MILLIS = Duration.ofDays(7).toMillis();

  private ApiCluster cluster;

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aHoldCoversTheVersionsOfItsBackupUntilItIsReleased() {
    start(LevelRange.NEWEST);
    changeArchive(0);

    keep(forAWeek().setBeginForMillis(60_000));
    assertEquals(
        List.of(1L, Commands.OPEN_HOLD, 60_000L),
        List.of(hold().getFromVersion(), hold().getToVersion(), hold().getKeepMillis()));

    changeArchive(1);
    keep(forAWeek().setComplete(true));
    changeArchive(2);
    keep(forAWeek());
    assertEquals(List.of(1L, 2L), List.of(hold().getFromVersion(), hold().getToVersion()));
    assertTrue(Math.abs(WEEK_MILLIS - hold().getKeepMillis()) < 1_000, hold()::toString);

    keep(forAWeek().clearUntilMillis());
    keep(forAWeek().clearUntilMillis());
    assertEquals(Code.PRECONDITION_FAILED, refusalOf(forAWeek()));
    assertEquals(List.of(), holds());
  }

  @Test
  void badFieldsAreRefused() {
    start(LevelRange.NEWEST);

    for (var request :
        List.of(
            forAWeek().clearBackupId(),
            forAWeek().setBackupId("a/b"),
            forAWeek().setUntilMillis(nowMillis() - 1),
            forAWeek().setUntilMillis(Long.MAX_VALUE),
            forAWeek().setBeginForMillis(0),
            forAWeek().setBrokerGroup("../g0"))) {
      assertEquals(Code.INVALID_ARGUMENT, refusalOf(request), request::toString);
    }

    assertEquals(List.of(), holds());
  }

  @Test
  void aGroupBelowTheLevelKeepsNothingAndSaysSo() {
    start(Feature.BACKUP_HOLDS.level() - 1);

    assertEquals(Code.PRECONDITION_FAILED, refusalOf(forAWeek().setBeginForMillis(1)));
  }

  private void start(int level) {
    cluster = new ApiCluster(1, 3, (_, _, _) -> {}, level);
    cluster.reportFirstGroup();
  }

  private void changeArchive(long version) {
    cluster
        .context(0)
        .propose(
            Origin.getDefaultInstance(),
            Commands.of(ChangeArchive.newBuilder().setVersion(version)),
            _ -> {});
    cluster.runUntil(
        () -> cluster.context(0).replica().state().archive().head().version() > version);
  }

  private KeepBackupRequest.Builder forAWeek() {
    return KeepBackupRequest.newBuilder()
        .setBackupId("monday")
        .setUntilMillis(nowMillis() + WEEK_MILLIS);
  }

  /** A follower takes the call to its leader. */
  private void keep(KeepBackupRequest.Builder request) {
    var _ =
        ArchiveGrpc.newBlockingStub(cluster.channel(1))
            .withDeadline(cluster.deadline(30_000))
            .keepBackup(request.build());
  }

  private Code refusalOf(KeepBackupRequest.Builder request) {
    return StatusDetails.fromThrowable(
            assertThrows(StatusRuntimeException.class, () -> keep(request)))
        .getCode();
  }

  private long nowMillis() {
    return cluster.context(0).port().scheduler().wall().millis();
  }

  private BackupHold hold() {
    return Iterables.getOnlyElement(holds());
  }

  private List<BackupHold> holds() {
    return cluster.context(0).replica().state().archive().holds().all();
  }
}
