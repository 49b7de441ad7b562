package io.keelmq.broker.app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastExitTest {

  @TempDir private Path folder;

  @Test
  void notifiesTheNextProcessWhyMemoryWasShort() throws IOException {
    try (var first = new LastExit(folder)) {
      assertEquals("", first.before());
      first.write("a long reason that a shorter one replaces");
      first.write("heap");
    }

    try (var second = new LastExit(folder)) {
      assertEquals("heap", second.before());
      second.write("");
    }
    try (var third = new LastExit(folder)) {
      assertEquals("", third.before());
    }
  }

  @Test
  void doesWithoutAFileThatCannotBeMade() throws IOException {
    try (var without = new LastExit(folder.resolve("missing"))) {
      without.write("heap");

      assertEquals("", without.before());
    }
  }

  /** The JVM can end the process at any moment of a write. */
  @Test
  void theFileIsNeverEmptyWhileItsReasonChanges() throws Exception {
    try (var lastExit = new LastExit(folder)) {
      lastExit.write("the first reason");
      var writes =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 2_000; i++) {
              lastExit.write("reason " + i);
            }
          });

      while (!writes.isDone()) {
        assertTrue(Files.size(folder.resolve(LastExit.NAME)) > 0);
      }
      writes.join();
    }
    assertEquals("reason 1999", Files.readString(folder.resolve(LastExit.NAME)));
  }
}
