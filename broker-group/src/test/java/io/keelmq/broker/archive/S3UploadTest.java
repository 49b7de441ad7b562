package io.keelmq.broker.archive;

import static io.keelmq.broker.archive.FileStoreTest.assertFails;
import static io.keelmq.broker.archive.S3Upload.PART_BYTES;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import com.sun.net.httpserver.HttpServer;
import io.keelmq.broker.archive.ArchiveException.Kind;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class S3UploadTest {
  private final LockedBucket bucket = new LockedBucket();
  private final byte[] large = new byte[PART_BYTES + 7];
  private HttpServer server;
  private ObjectStore store;

  @BeforeEach
  void start() throws IOException {
    Seeds.random(1).nextBytes(large);
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", bucket);
    server.start();
    store = open("http://127.0.0.1:" + server.getAddress().getPort(), Duration.ofMinutes(1));
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  @Test
  void anObjectOfOnePartCostsOneRequest() throws IOException {
    store.put("g/empty", new byte[0]);
    store.put("g/full", Arrays.copyOf(large, PART_BYTES));

    assertEquals(List.of("put", "put"), bucket.actions);
    assertArrayEquals(Arrays.copyOf(large, PART_BYTES), bucket.objects.get("prefix/g/full"));
  }

  @Test
  void aLargeObjectLeavesInPartsWhileItIsWritten() throws IOException {
    try (var upload = store.upload("g/a")) {
      upload.write(large);
      upload.write(large);
      assertEquals(List.of("create", "part", "part"), bucket.actions);
      assertEquals(Map.of(), bucket.objects);
      upload.finish();
    }

    assertEquals(List.of("create", "part", "part", "part", "complete"), bucket.actions);
    assertArrayEquals(Bytes.concat(large, large), bucket.objects.get("prefix/g/a"));
  }

  @Test
  void anUploadThatFailsIsAbortedAndReportsTheCode() {
    bucket.denied.add("complete");

    String error = assertFails(Kind.UNAVAILABLE, () -> store.put("g/a", large)).getMessage();

    assertTrue(error.endsWith("it answers 403 AccessDenied"), error);
    assertEquals(Map.of(), bucket.uploads);
    assertEquals(Map.of(), bucket.objects);
  }

  @Test
  void theUploadOfABrokerThatDiedIsListedAndCanBeDeleted() throws IOException {
    for (String name : List.of("g/b", "g/b", "g/b2", "g/deeper/a")) {
      store.upload(name).write(large);
    }
    store.put("g/a", new byte[1]);
    store.put("g/c.part", new byte[1]);

    assertEquals(List.of("g/a", "g/b.part", "g/b2.part", "g/c.part"), store.list("g", ""));
    assertEquals(List.of("g/b2.part", "g/c.part"), store.list("g", "g/b.part"));
    store.delete("g/b.part");
    store.delete("g/c.part");

    assertEquals(List.of("g/a", "g/b2.part"), store.list("g", ""));
    assertEquals(2, bucket.uploads.size());
  }

  @Test
  void needsOnlyTheRightsToReadWriteListAndDeleteObjects() throws IOException {
    bucket.denied.add("abort");
    try (var upload = store.upload("g/a")) {
      upload.write(large);
    }
    store.delete("g/a.part");
    bucket.denied.add("uploads");

    store.put("g/b", large);

    assertEquals(List.of("g/b"), store.list("g", ""));
    assertEquals(Set.of("prefix/g/b"), bucket.objects.keySet());
  }

  static ObjectStore open(String endpoint, Duration attemptTime) {
    var keys = new S3Identity.Keys(() -> new S3Keys("id", "secret", Optional.empty()));
    return S3Store.open(
        new S3Bucket(URI.create(endpoint), "us-east-1", true, "bucket", "prefix/", keys),
        attemptTime);
  }
}
