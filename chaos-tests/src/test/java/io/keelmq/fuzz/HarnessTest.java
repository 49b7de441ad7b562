package io.keelmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** {@link Fuzz} must find planted faults. Each decoder here accepts its sample. */
class HarnessTest {

  private static final List<byte[]> LENGTH_AND_BYTES = List.of(new byte[] {0, 0, 0, 2, 7, 7});

  @Test
  void findsAnUndocumentedError() {
    Fuzz fuzz = Fuzz.of("a=1").seed(1).refusing(IOException.class);

    assertFinds("undocumented error", () -> fuzz.text(text -> text.split("=", -1)[1]));
  }

  @Test
  void findsAnErrorWithoutAMessage() {
    Fuzz fuzz = Fuzz.of("a").seed(1).refusing(IOException.class);

    assertFinds(
        "without a message",
        () ->
            fuzz.text(text -> Optional.of(text).filter("a"::equals).orElseThrow(IOException::new)));
  }

  @Test
  void findsALengthThatIsTrusted() {
    Fuzz fuzz = Fuzz.of(LENGTH_AND_BYTES).seed(1);

    assertFinds("allocated", () -> fuzz.bytes(bytes -> new byte[length(bytes) & 0x7f_ffff]));
  }

  @Test
  void findsAnOutOfMemoryError() {
    Fuzz fuzz = Fuzz.of(LENGTH_AND_BYTES).seed(1);

    // No JVM makes an array of this length, so the test needs no memory.
    assertFinds(
        "OutOfMemoryError",
        () -> fuzz.bytes(bytes -> new byte[length(bytes) < 0 ? Integer.MAX_VALUE : 0]));
  }

  private static int length(byte[] bytes) {
    return bytes.length < Integer.BYTES ? 0 : ByteBuffer.wrap(bytes).getInt();
  }

  @Test
  void findsRecursionWithoutALimit() {
    Fuzz fuzz = Fuzz.of("(a)").seed(1).inputs(20_000);

    assertFinds("StackOverflowError", () -> fuzz.text(text -> depth(text, 0)));
  }

  private static int depth(String text, int from) {
    int bracket = text.indexOf('(', from);
    return bracket < 0 ? 0 : 1 + depth(text, bracket + 1);
  }

  @Test
  void findsAHang() {
    Fuzz fuzz = Fuzz.of("a").seed(1).within(Duration.ofMinutes(1), Duration.ofMillis(100));

    assertFinds(
        "no result within",
        () ->
            fuzz.text(text -> {
              new CountDownLatch(text.equals("a") ? 0 : 1).await();
              return text;
            }));
  }

  @Test
  void findsASlowInput() {
    Fuzz fuzz = Fuzz.of("a").seed(1).within(Duration.ofMillis(10), Duration.ofMinutes(1));

    assertFinds("CPU time", () -> fuzz.text(text -> spin(text.equals("a") ? 0 : 20)));
  }

  private static boolean spin(long cpuMillis) {
    var threads = ManagementFactory.getThreadMXBean();
    long end = threads.getCurrentThreadCpuTime() + Duration.ofMillis(cpuMillis).toNanos();
    while (threads.getCurrentThreadCpuTime() < end) {
      Thread.onSpinWait();
    }
    return true;
  }

  @Test
  void findsAFaultAfterAChecksumOnlyByRepairingIt() {
    List<byte[]> sample = List.of(Samples.withChecksumLine("a=1\n".getBytes(UTF_8)));
    Fuzz.Decoder<byte[]> decoder =
        bytes ->
            Arrays.equals(bytes, Samples.withChecksumLine(bytes))
                && !new String(bytes, UTF_8).split("=", -1)[1].isEmpty();

    Fuzz.of(sample).seed(1).inputs(200).bytes(decoder);
    assertFinds(
        "undocumented error",
        () -> Fuzz.of(sample).seed(1).repairing(Samples::withChecksumLine).bytes(decoder));
  }

  @Test
  void findsADecoderThatRefusesEverything() {
    assertFinds("sample is refused", () -> Fuzz.of("a").seed(1).text(text -> Optional.empty()));
    assertFinds("sample is refused", () -> Fuzz.of("a").seed(1).text(text -> false));
    assertFinds(
        "sample is refused",
        () -> Fuzz.of("a").seed(1).refusing(NumberFormatException.class).text(Long::valueOf));
  }

  @Test
  void repeatsTheInputsOfASeed() {
    assertEquals(inputs(1), inputs(1));
    assertNotEquals(inputs(1), inputs(2));
  }

  private static List<String> inputs(long seed) {
    var inputs = new ArrayList<String>();
    Fuzz.of("a=1", "b").seed(seed).inputs(50).text(inputs::add);
    return inputs;
  }

  @Test
  void writesTheChecksumLineOfTheBroker() throws IOException {
    byte[] vote = Samples.golden("vote").get(0);

    assertArrayEquals(vote, Samples.withChecksumLine(vote));
  }

  private static void assertFinds(String fault, Executable run) {
    String message = assertThrows(AssertionError.class, run).getMessage();
    assertTrue(message.contains(fault) && message.contains("-Dseed=1,"), message);
  }
}
