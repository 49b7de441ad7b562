package io.keelmq.bench.size;

import com.google.common.base.Strings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

/** Bodies of JSON that compress as those of a shop do: fixed names, random ids and numbers. */
final class Orders {
  static final int BYTES = 1_000;

  private static final int MAX_LINE_BYTES = 100;
  private static final List<String> STATES = List.of("reserved", "packed", "shipped", "returned");

  private Orders() {}

  /** The same number gives the same body. */
  static byte[] json(long number) {
    var random = new SplittableRandom(number);
    var json = new StringBuilder(BYTES);
    json.append("{\"order\":\"").append(new UUID(random.nextLong(), random.nextLong()));
    json.append("\",\"customer\":").append(random.nextInt(10_000_000));
    json.append(",\"created\":").append(1_800_000_000_000L + number);
    json.append(",\"currency\":\"EUR\",\"lines\":[");
    while (json.length() < BYTES - MAX_LINE_BYTES) {
      json.append("{\"article\":\"A-").append(random.nextInt(100_000));
      json.append("\",\"quantity\":").append(1 + random.nextInt(5));
      json.append(",\"price_cents\":").append(100 * random.nextInt(200) + 99);
      json.append(",\"warehouse\":").append(random.nextInt(8));
      json.append(",\"state\":\"").append(STATES.get(random.nextInt(STATES.size()))).append("\"},");
    }
    json.replace(json.length() - 1, json.length(), "]}");
    return Strings.padEnd(json.toString(), BYTES, ' ').getBytes(StandardCharsets.UTF_8);
  }
}
