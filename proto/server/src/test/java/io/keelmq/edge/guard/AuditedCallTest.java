package io.keelmq.edge.guard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.stub.StreamObserver;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.DeleteTopicRequest;
import io.keelmq.v1.DeleteTopicResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditedCallTest {

  @TempDir Path folder;

  /** A server that is killed right after its answer has written the line. */
  @Test
  void theLineOfAChangeIsWrittenBeforeItsAnswer() throws Exception {
    Path file = folder.resolve("audit.log");
    var security = EdgeSecurity.plaintext(SecurityOptions.parse("audit.file=" + file));
    try (var server = new GuardedServer(security, new Topics())) {
      for (int i = 1; i <= 50; i++) {
        delete(server);

        assertEquals(i, Files.readAllLines(file).size());
      }
    } finally {
      security.audit().close();
    }
  }

  /** A pipe without a reader blocks its writer, as a stalled disk does. */
  @Test
  void aStalledLogDelaysAnAnswerButDoesNotWithholdIt() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    var security = EdgeSecurity.plaintext(SecurityOptions.parse("audit.file=" + pipe));
    try (var server = new GuardedServer(security, new Topics())) {
      long began = System.nanoTime();
      delete(server);
      var waited = Duration.ofNanos(System.nanoTime() - began);

      List<String> lines = Files.readAllLines(pipe);
      assertTrue(waited.toSeconds() >= 2, waited::toString);
      assertTrue(lines.get(0).contains("DeleteTopic"), lines::toString);
    } finally {
      security.audit().close();
    }
  }

  private static void delete(GuardedServer server) {
    AdminGrpc.newBlockingStub(server.channel).deleteTopic(DeleteTopicRequest.getDefaultInstance());
  }

  private static final class Topics extends AdminGrpc.AdminImplBase {
    @Override
    public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> out) {
      out.onNext(DeleteTopicResponse.getDefaultInstance());
      out.onCompleted();
    }
  }
}
