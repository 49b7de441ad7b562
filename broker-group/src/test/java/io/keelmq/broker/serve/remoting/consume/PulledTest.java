package io.keelmq.broker.serve.remoting.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.keelmq.broker.serve.remoting.message.MessageProperties;
import io.keelmq.broker.serve.remoting.message.MessageWriter;
import io.keelmq.broker.serve.remoting.message.StoreHost;
import io.keelmq.remoting.Permit;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.v1.FetchResponse;
import io.keelmq.v1.Message;
import io.keelmq.v1.MessageSource;
import io.keelmq.v1.ReadBatch;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PulledTest {

  private static final String RETRIES = "%RETRY%billing";

  /** Denies the bodies of the topic payroll, and is asked nothing else. */
  private static final Permit BUT_PAYROLL =
      (Permit)
          Proxy.newProxyInstance(
              Permit.class.getClassLoader(),
              new Class<?>[] {Permit.class},
              (permit, method, arguments) -> !arguments[0].equals("payroll"));

  @Test
  void stopsBeforeARetryOfADeniedTopic() throws IOException {
    Pulled pulled =
        pull(1 << 20, retry(0, "orders", message("order")), retry(1, "payroll", message("salary")));

    assertEquals(1, pulled.messages());
    assertEquals(1, pulled.nextOffset());
    assertEquals(Optional.of("payroll"), pulled.deniedSource());
    assertFalse(pulled.body().toStringUtf8().contains("salary"));
  }

  @Test
  void judgesTheRetryOfAClientsCopyByTheTopicThatItNames() throws IOException {
    Message.Builder copy =
        message("salary").putProperties(MessageProperties.SOURCE_TOPIC, "payroll");

    Pulled pulled = pull(1 << 20, retry(0, RETRIES, copy));

    assertEquals(0, pulled.messages());
    assertEquals(Optional.of("payroll"), pulled.deniedSource());
  }

  @Test
  void theNextPullBeginsAtTheMessageThatDidNotFit() throws IOException {
    Pulled pulled = pull(1, retry(0, "orders", message("a")), retry(1, "orders", message("b")));

    assertEquals(1, pulled.messages());
    assertEquals(1, pulled.nextOffset());
  }

  @Test
  void copiesEachBodyOnce() throws IOException {
    var batches = new ReadBatch[20];
    Arrays.fill(batches, retry(0, "orders", message("x".repeat(20_000))));
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertEquals(400_000, pull(1 << 20, batches).recordBytes());
    long before = threads.getCurrentThreadAllocatedBytes();

    pull(1 << 20, batches);

    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(allocated < 600_000, allocated + " bytes");
  }

  private static Pulled pull(int maxBytes, ReadBatch... batches) {
    return Pulled.of(
        NameScope.GLOBAL,
        BUT_PAYROLL,
        new Pulls.Query(
            new ConsumedQueue("billing", RETRIES, 0),
            Pulls.Reader.MEMBER,
            false,
            0,
            32,
            maxBytes,
            0),
        FetchResponse.newBuilder()
            .setExists(true)
            .addAllBatches(List.of(batches))
            .setNextOffset(batches.length)
            .build(),
        () ->
            new MessageWriter(RETRIES, RETRIES, StoreHost.of("127.0.0.1:1"), "cluster", maxBytes));
  }

  private static Message.Builder message(String body) {
    return Message.newBuilder().setBody(ByteString.copyFromUtf8(body));
  }

  private static ReadBatch retry(long offset, String source, Message.Builder message)
      throws IOException {
    ByteString.Output records = ByteString.newOutput();
    message.build().writeDelimitedTo(records);
    return ReadBatch.newBuilder()
        .setFirstOffset(offset)
        .setCount(1)
        .setRecords(ByteString.copyFrom(records.toByteString().toByteArray()))
        .setSource(MessageSource.newBuilder().setTopic(source))
        .build();
  }
}
