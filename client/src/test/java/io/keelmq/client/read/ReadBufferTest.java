package io.keelmq.client.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.ByteString;
import io.keelmq.v1.ReadBatch;
import org.junit.jupiter.api.Test;

class ReadBufferTest {

  private static final ByteString EMPTY_RECORD = ByteString.copyFrom(new byte[1]);

  @Test
  void onePollTakesMessagesThatArrivedOneByOne() {
    var buffer = new ReadBuffer(System::nanoTime);
    for (int offset = 0; offset < 100; offset++) {
      var batch =
          ReadBatch.newBuilder().setFirstOffset(offset).setCount(1).setRecords(EMPTY_RECORD);
      buffer.put(null, new ReadBuffer.Chunk("orders", batch.build(), 0));
      buffer.caughtUp(null);
    }

    assertEquals(100, buffer.takeMessages(1_000).size());
    assertInstanceOf(ReadBuffer.CaughtUp.class, buffer.peek());
  }
}
