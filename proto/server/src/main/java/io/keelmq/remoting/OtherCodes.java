package io.keelmq.remoting;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Answers the codes without a handler, and names what does their job in KeelMQ. Stateless. */
public final class OtherCodes {

  private static final Map<Integer, String> COMMANDS = new HashMap<>();
  private static final Map<Integer, String> REASONS = new HashMap<>();

  static {
    command("topic create", 18, 217, 513);
    command("topic list", 22, 23, 311, 312, 313);
    // Retention is a setting of each topic.
    command("topic alter", 27, 306, 329);
    command("topic delete", 316);
    command("read", 321, 200052);
    command("group create", 225);
    command("group lag", 13, 43, 214, 308, 345);
    command("group reset", 211, 212);
    command("timer list", 45, 60, 61);
    command("tx resolve", 323);
    command("cluster status", 322, 901, 906, 907, 1004, 1005, 1006, 1007);
    command("cluster transfer", 1002);
    command("cluster add", 902);
    command("cluster remove", 903, 1011);
    command("cluster rebuild", 908);
    command("cluster groups drain", 205);
    command("cluster groups", 327);
    command("doctor", 354);
    command("backup create", 355);
    command("quota set", 2001, 2002);
    command("quota list", 2003);
    command("user create", 3001);
    command("user alter", 3002);
    command("user delete", 3003);
    command("user list", 3004, 3005);
    // Codes 50 to 54 are those of RocketMQ 4's ACL.
    command("acl set", 50, 53, 353, 3006, 3007);
    command("acl delete", 51, 3008);
    command("acl list", 52, 54, 3009, 3010);
    reason(
        "a server reads its settings from its file, at its start", 25, 318, 319, 1009, 1010, 2004);
    reason(
        "name servers store nothing, so MQTT (rocketmq-mqtt) is not supported either",
        100,
        101,
        219);
    reason("a RocketMQ broker cannot join a KeelMQ cluster", 103, 104, 904);
    reason("POP is served as far as DefaultMQPushConsumer uses it", 402, 200054, 200055, 200151);
    reason("filter by tag or with SQL92", 301, 302);
  }

  private OtherCodes() {}

  public static Answer answer(int code) {
    String remark;
    if (COMMANDS.containsKey(code)) {
      remark =
          "KeelMQ does not support the request code %d: use `keelmq %s`"
              .formatted(code, COMMANDS.get(code));
    } else if (RequestCode.of(code).isPresent()) {
      remark =
          "this server does not answer the request code %d: check whether the address should be that of a broker or of a name server"
              .formatted(code);
    } else {
      remark =
          "KeelMQ does not support the request code %d: %s"
              .formatted(code, REASONS.getOrDefault(code, "`keelmq --help` lists its commands"));
    }
    return Answer.of(ResponseCode.NOT_SUPPORTED, remark);
  }

  /** The {@code keelmq} commands that answers name. */
  public static Set<String> commands() {
    return Set.copyOf(COMMANDS.values());
  }

  private static void command(String command, int... codes) {
    for (int code : codes) {
      COMMANDS.put(code, command);
    }
  }

  private static void reason(String reason, int... codes) {
    for (int code : codes) {
      REASONS.put(code, reason);
    }
  }
}
