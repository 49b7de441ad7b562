package io.keelmq.broker.archive;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.archive.ArchiveException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class FileStoreTest {
  @TempDir Path root;
  private final byte[] content = {1, 2, 3, 4};
  private FileStore store;

  @BeforeEach
  void open() {
    store = new FileStore(root);
  }

  @Test
  void storesListsAndDeletes() throws IOException {
    for (String name : List.of("c/g/b", "c/g/a", "c/g/deeper/a", "c/g2/a")) {
      store.put(name, content);
    }

    assertArrayEquals(new byte[] {2, 3}, store.get("c/g/a", 1, 2));
    assertEquals(List.of("c/g/a", "c/g/b"), names("c/g", ""));
    assertEquals(List.of("c/g/b"), names("c/g", "c/g/a"));
    assertEquals(List.of(), names("other", ""));

    store.delete("c/g/a");
    store.delete("c/g/a");
    assertEquals(List.of("c/g/b"), names("c/g", ""));
  }

  @Test
  void distinguishesMissingAndShortObjects() throws IOException {
    store.put("g/a", content);

    assertFails(Kind.MISSING, () -> store.get("g/b", 0, 1));
    assertFails(Kind.DAMAGED, () -> store.get("g/a", 2, 3));
  }

  @Test
  void isUnavailableWithoutItsFolderAndNeverCreatesIt() {
    var unmounted = new FileStore(root.resolve("share"));

    assertFails(Kind.UNAVAILABLE, () -> unmounted.put("g/a", content));
    assertFails(Kind.UNAVAILABLE, () -> unmounted.get("g/a", 0, 1));
    assertFails(Kind.UNAVAILABLE, () -> unmounted.size("g/a"));
    assertFails(Kind.UNAVAILABLE, () -> unmounted.list("g", ""));
    assertFails(Kind.UNAVAILABLE, () -> unmounted.delete("g/a"));
    assertFalse(Files.exists(root.resolve("share")));
  }

  @Test
  void anUploadAppearsWhenItIsFinishedAndReplacesItsName() throws IOException {
    store.put("g/a", new byte[] {9});

    try (var upload = store.upload("g/a")) {
      upload.write(content);
      upload.write(content);
      assertEquals(1, store.size("g/a"));
      upload.finish();
    }

    assertArrayEquals(new byte[] {4, 1}, store.get("g/a", 3, 2));
    assertEquals(List.of("g/a"), names("g", ""));
  }

  @Test
  void anUploadThatIsNotFinishedIsListedUntilItIsClosed() throws IOException {
    try (var upload = store.upload("g/a")) {
      upload.write(content);
      assertTrue(names("g", "").getFirst().matches("g/a\\..*\\.part"));
      assertFails(Kind.MISSING, () -> store.size("g/a"));
    }

    assertEquals(List.of(), names("g", ""));
  }

  @Test
  void refusesNamesThatLeadOutside() {
    for (String name : List.of("../a", "g/../../a", root.resolve("a").toString(), "", "g//a")) {
      assertThrows(IllegalArgumentException.class, () -> store.get(name, 0, 1), name);
    }
  }

  private List<String> names(String folder, String after) throws IOException {
    return store.list(folder, after);
  }

  static ArchiveException assertFails(Kind kind, Executable call) {
    var failure = assertThrows(ArchiveException.class, call);
    assertEquals(kind, failure.kind(), failure.getMessage());
    return failure;
  }
}
