package io.keelmq.client.migrate.plan;

/**
 * What can behave differently after a migration, and what to do about it. Scripts rely on the
 * names.
 */
public enum Difference {
  NOT_EXAMINED(
      Level.ACTION,
      "RocketMQ has refused to show this, so the plan is incomplete",
      "repeat the plan as a super user of RocketMQ, or compare it yourself"),
  NAME_SERVERS(
      Level.ACTION,
      "RocketMQ may have brokers that the import does not know",
      "name all name servers in --from, and let every broker register at all of them"),
  CONFLICT(
      Level.ACTION,
      "this cluster would refuse a line of the definitions file",
      "remove the cause or the line"),
  SETTING(
      Level.ACTION,
      "a setting has another value here",
      "set the named value on all brokers of KeelMQ, and restart them one at a time"),
  NO_EQUIVALENT(
      Level.ACTION, "KeelMQ has no such setting", "check that no application relies on it"),
  BROKERS_DIFFER(
      Level.ACTION,
      "RocketMQ's brokers differ, and KeelMQ has one value",
      "choose one; a line of the file has that of the first broker"),
  UNSUPPORTED(
      Level.ACTION,
      "KeelMQ does not support this",
      "change the applications that use it, or leave them on RocketMQ"),
  LIMIT(
      Level.ACTION,
      "a value is beyond KeelMQ's limit",
      "change it in RocketMQ or in the application before the move"),
  TYPE(
      Level.ACTION,
      "the import copies it as a mixed topic, which SDKs cannot use for this type",
      "leave it out with --topics, create it with its type, and let it drain in RocketMQ"),
  PERMISSION(
      Level.ACTION,
      "it is closed in RocketMQ, and would be open here",
      "deny it to the users with `keelmq acl set --deny`"),
  UNREADABLE(
      Level.ACTION,
      "the import cannot read these messages",
      "open their queues for reading, or let them drain; otherwise accept the loss with --skip"),
  ORDERED(
      Level.ACTION,
      "a direct send can overtake a copy with the same key",
      "stop all producers of its messages for their move, as the manual describes for ordered topics"),
  OWN_OFFSETS(
      Level.ACTION,
      "offsets that an application keeps itself do not fit KeelMQ's queues",
      "translate them with `keelmq import offsets`"),
  POP_MODE(
      Level.ACTION,
      "push consumers use POP there, and would pull here",
      "run `mqadmin setConsumeMode` against KeelMQ after `import group`; it covers all topics of the group"),
  REQUESTS(
      Level.ACTION,
      "while its consumers have moved and its producers have not, requests and replies pass through --follow",
      "give the requests a timeout of at least 3 s, or move both sides together"),
  USERS_MISSING(
      Level.ACTION,
      "the file lacks users of RocketMQ",
      "name the brokers' plain_acl.yml with --acl-file, or create them with `keelmq user create`"),
  ADDRESS_LIST(
      Level.ACTION,
      "callers from these addresses need no secret and no right there, but both here",
      "give them a user with rules"),
  FEWER_RIGHTS(
      Level.ACTION, "a user gets fewer rights here", "add what it needs with `keelmq acl set`"),
  IMPLIED_RIGHTS(
      Level.NOTE,
      "RocketMQ allows this without a rule, so the file has rules for it",
      "remove those that no application needs"),
  TRACES(
      Level.NOTE,
      "the file creates the topic for traces, but old traces are not copied",
      "look up those that you need before you turn RocketMQ off"),
  DENIALS(
      Level.NOTE,
      "a rule that denies is judged for each action, and also covers dead letters",
      "compare its rules with the differences in security.md"),
  RETENTION(
      Level.NOTE,
      "RocketMQ deletes old files once a day or when its disk fills; KeelMQ deletes by age, counted from the copy",
      "raise the retention in the file if consumers may lag for longer; see also disk.trim.free"),
  NO_RETENTION(
      Level.NOTE,
      "the file keeps its messages for ever",
      "set a retention in the file, or provide the disk space"),
  PAUSED(
      Level.NOTE,
      "the group is disabled there, and the file pauses it",
      "run `keelmq group resume` when it should consume"),
  UNTESTED_CLIENT(
      Level.NOTE,
      "KeelMQ's tests do not cover this Remoting client",
      "try it against a local cluster first"),
  NOT_CONNECTED(
      Level.NOTE,
      "no consumer is connected, so its use is unknown",
      "repeat the plan while it runs, or remove its line if it is unused");

  /** Whether the operator must decide something before the move. */
  public enum Level {
    ACTION,
    NOTE
  }

  private final Level level;
  private final String text;
  private final String advice;

  Difference(Level level, String text, String advice) {
    this.level = level;
    this.text = text;
    this.advice = advice;
  }

  public Level level() {
    return level;
  }

  public String text() {
    return text;
  }

  public String advice() {
    return advice;
  }
}
