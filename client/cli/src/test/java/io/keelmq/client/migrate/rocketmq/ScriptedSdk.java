package io.keelmq.client.migrate.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.remoting.RequestCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A name server at the address "names", and brokers at "a" and "b", with prepared answers. They do
 * not support other requests, and other addresses are down. Bodies are written with single quotes.
 */
public final class ScriptedSdk implements Sdk {
  private static final int RECORD_BYTES = 8;

  /** The properties of the messages that every pull finds. An empty one is damaged. */
  public final List<Optional<Map<String, String>>> queue = new ArrayList<>();

  public final Map<String, Object> yaml = new HashMap<>();

  /** How long each answer would take. A call with a shorter timeout fails at once. */
  Duration delay = Duration.ZERO;

  private final Map<String, Answer> answers = new HashMap<>();

  public ScriptedSdk() {
    answer(
        "names",
        106,
        "{'brokerAddrTable':{'a':{'cluster':'main','brokerAddrs':{0:'a'}},'b':{'cluster':'main','brokerAddrs':{'0':'b'}}}}");
  }

  public void answer(String address, int request, String body) {
    answers.put(
        address + request, new Answer(0, "", Map.of(), body.replace('\'', '"').getBytes(UTF_8)));
  }

  public void refuse(String address, int request, int code, String remark) {
    answers.put(address + request, new Answer(code, remark, Map.of(), new byte[0]));
  }

  @Override
  public Answer call(
      String address, int code, Map<String, String> fields, byte[] body, Duration timeout)
      throws IOException {
    if (!Set.of("names", "a", "b").contains(address)) {
      throw new IOException(address + " is down");
    }
    if (delay.compareTo(timeout) > 0) {
      throw new IOException(address + " has not answered in time");
    }
    if (code != RequestCode.PULL.number()) {
      return answers.getOrDefault(address + code, new Answer(3, "", Map.of(), new byte[0]));
    }
    int from = Integer.parseInt(fields.get("queueOffset"));
    var records = ByteBuffer.wrap(new byte[RECORD_BYTES * (queue.size() - from)]);
    IntStream.range(from, queue.size())
        .forEach(offset -> records.putInt(RECORD_BYTES).putInt(offset));
    String end = Integer.toString(queue.size());
    return new Answer(
        0, "", Map.of("minOffset", "0", "maxOffset", end, "nextBeginOffset", end), records.array());
  }

  @Override
  public List<StoredMessage> decode(ByteBuffer record) {
    int offset = record.getInt(Integer.BYTES);
    return queue
        .get(offset)
        .map(properties ->
            new StoredMessage(
                "t", 0, offset, 0, "id", 0, 0, 0, 0, 0, properties, () -> new byte[1]))
        .stream()
        .toList();
  }

  @Override
  public Map<?, ?> readYaml(Path file) {
    return yaml;
  }

  @Override
  public void close() {
    // Nothing is open.
  }
}
