package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangeArchiveTest {
  private final StateScript script = new StateScript().raised();
  private final ArchiveRows archive = new ArchiveRows(script.tables);

  @Test
  void isRejectedBelowItsLevel() {
    var older = new StateScript().raisedTo(Feature.ARCHIVE.level() - 1);

    expect(Reply.Rejected.class, older.apply(add(0, "a", 0, 3)));

    assertEquals(new ArchiveRows.Head(0, 0), new ArchiveRows(older.tables).head());
  }

  @Test
  void objectsFollowEachOtherWithoutGaps() {
    expect(Reply.Done.class, script.apply(add(0, "a", 0, 3)));

    for (var wrong :
        List.of(
            add(1, "b", 4, 5),
            add(1, "b", 2, 5),
            add(1, "b", 3, 3),
            add(1, "b", 3, 999),
            add(1, "", 3, 5),
            add(1, "b", -1, 3))) {
      expectRejected(Rejection.INVALID, script.apply(wrong));
    }
    expect(Reply.Done.class, script.apply(add(1, "b", 3, 5)));

    assertEquals(new ArchiveRows.Head(2, 5), archive.head());
    assertEquals("a", archive.objectOf(2).orElseThrow().getName());
    assertEquals(add(1, "b", 3, 5).getChangeArchive().getAdd(), archive.objectOf(3).orElseThrow());
    assertEquals(Optional.empty(), archive.objectOf(5));
  }

  @Test
  void anEmptyChangeEndsTheUploadsOfItsVersion() {
    script.apply(Commands.of(ChangeArchive.newBuilder()));

    expectRejected(Rejection.INVALID, script.apply(add(0, "late", 0, 3)));
  }

  @Test
  void replacedAndRetiredObjectsAreListedUntilTheyAreForgotten() {
    script.apply(add(0, "a", 0, 3));
    script.apply(add(1, "b", 0, 3));
    script.apply(Commands.of(ChangeArchive.newBuilder().setVersion(2).addRetire(0)));
    assertEquals(List.of("a", "b"), retired());

    script.apply(Commands.of(ChangeArchive.newBuilder().setVersion(3).addForget("a")));

    assertEquals(List.of("b"), retired());
    assertEquals(List.of(), archive.objects(0, 1));
    assertEquals(3, archive.head().endIndex());
  }

  private List<String> retired() {
    return archive.retired().stream().map(ArchiveRows.Retired::name).toList();
  }

  private static LogCommand add(long version, String name, long fromIndex, long toIndex) {
    var object =
        ArchivedObject.newBuilder().setName(name).setFromIndex(fromIndex).setToIndex(toIndex);
    object.setStoredBytes(70).setBodyBytes(200).setFooterBytes(30).setChecksum(-5);
    return Commands.of(ChangeArchive.newBuilder().setVersion(version).setAdd(object));
  }
}
