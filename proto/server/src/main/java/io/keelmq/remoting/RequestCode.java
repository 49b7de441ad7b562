package io.keelmq.remoting;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The requests that servers answer or send. */
public enum RequestCode {
  // To name servers.
  GET_ROUTE(105),
  GET_CLUSTER(106),
  LIST_TOPICS(206),
  DELETE_ROUTE(216),
  DELETE_KEY(102),
  LIST_CLUSTER_TOPICS(224),
  LIST_SYSTEM_TOPICS(304),

  // From producers. The short forms name their fields by single letters.
  SEND(10),
  SEND_SHORT(310),
  SEND_BATCH(320),
  SEND_REPLY(324),
  SEND_REPLY_SHORT(325),
  END_TRANSACTION(37),
  RECALL(370),

  // From all clients.
  HEARTBEAT(34),
  UNREGISTER(35),

  // From consumers.
  PULL(11),
  LITE_PULL(361),
  GET_OFFSET(14),
  SET_OFFSET(15),
  FIND_OFFSET(29),
  GET_END_OFFSET(30),
  GET_FIRST_OFFSET(31),
  GET_FIRST_TIME(32),
  SEND_BACK(36),
  LIST_MEMBERS(38),
  LOCK_QUEUES(41),
  UNLOCK_QUEUES(42),
  CHECK_FILTER(46),
  GET_ASSIGNMENT(400),
  POP(200050),
  ACKNOWLEDGE(200051),
  CHANGE_INVISIBLE_TIME(200053),

  // From tools.
  FIND_MESSAGES(12),
  PUT_TOPIC(17),
  GET_TOPIC_CONFIGS(21),
  GET_BROKER_CONFIG(26),
  GET_BROKER_STATUS(28),
  GET_MESSAGE(33),
  PUT_GROUP(200),
  GET_GROUP_CONFIGS(201),
  GET_TOPIC_STATUS(202),
  LIST_CONSUMERS(203),
  LIST_PRODUCERS(204),
  DELETE_GROUP(207),
  GET_PROGRESS(208),
  DELETE_TOPIC(215),
  RESET_OFFSETS(222),
  ASK_FOR_OFFSETS(223),
  LIST_GROUPS_OF_TOPIC(300),
  GET_TIME_SPANS(303),
  LIST_BROKER_SYSTEM_TOPICS(305),
  CLONE_OFFSETS(314),
  GET_RATES(315),
  GET_ALL_PROGRESS(317),
  LIST_ALL_PRODUCERS(328),
  LIST_TOPICS_OF_GROUP(343),
  GET_TOPIC_CONFIG(351),
  GET_GROUP_CONFIG(352),
  SET_CONSUME_MODE(401),

  // From tools, and from brokers to clients.
  GET_RUNNING_INFO(307),
  CONSUME_DIRECTLY(309),

  // From brokers to clients.
  CHECK_TRANSACTION(39),
  MEMBERS_CHANGED(40),
  OFFSETS_RESET(220),
  REPORT_OFFSETS(221),
  DELIVER_REPLY(326);

  private static final Map<Integer, RequestCode> BY_NUMBER = new HashMap<>();

  static {
    for (RequestCode code : values()) {
      BY_NUMBER.put(code.number, code);
      // A binary header has only the low 16 bits of a code.
      BY_NUMBER.put(code.number & 0xFFFF, code);
    }
  }

  private final int number;

  RequestCode(int number) {
    this.number = number;
  }

  public int number() {
    return number;
  }

  public static Optional<RequestCode> of(int number) {
    return Optional.ofNullable(BY_NUMBER.get(number));
  }
}
