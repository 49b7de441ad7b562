package io.keelmq.client.migrate.rocketmq;

import io.keelmq.remoting.RemotingJson;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Turns the tables in RocketMQ's answers into sorted maps. A missing table is empty. */
public final class Tables {
  private Tables() {}

  public static <T> Map<String, T> objects(
      RemotingJson parent, String name, Function<RemotingJson, T> reader) {
    return read(parent, name, (table, key) -> reader.apply(table.object(key)));
  }

  static Map<String, String> texts(RemotingJson parent, String name) {
    return read(parent, name, RemotingJson::text);
  }

  /** Offsets by queue or by delay level. */
  static Map<Integer, Long> offsets(RemotingJson table) {
    RemotingJson named = table.withTextKeys();
    var offsets = new TreeMap<Integer, Long>();
    named.names().forEach(key -> offsets.put(Integer.valueOf(key), named.number(key)));
    return offsets;
  }

  public static <T> Map<String, T> read(
      RemotingJson parent, String name, BiFunction<RemotingJson, String, T> reader) {
    var values = new TreeMap<String, T>();
    if (parent.has(name)) {
      RemotingJson table = parent.object(name).withTextKeys();
      table.names().forEach(key -> values.put(key, reader.apply(table, key)));
    }
    return values;
  }
}
