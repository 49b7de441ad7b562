package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.Optional;

/**
 * A request that has passed the guard. Immutable. A missing or malformed field throws a {@link
 * RemotingException}.
 *
 * @param frame a send has the long names of its fields, also if it arrived with the short ones
 * @param scope turns the client's names of topics and groups into those of the cluster
 */
public record Request(
    RequestCode code, Frame frame, Connection connection, NameScope scope, Permit permit) {

  public Optional<String> find(String field) {
    String value = value(field);
    return value.isEmpty() ? Optional.empty() : Optional.of(value);
  }

  public String text(String field) {
    String value = value(field);
    if (value.isEmpty()) {
      throw malformed("the field " + field + " is missing");
    }
    return value;
  }

  public long number(String field) {
    try {
      return Long.parseLong(text(field));
    } catch (NumberFormatException e) {
      throw malformed("%s=%.64s: expected a whole number".formatted(field, text(field)));
    }
  }

  public long number(String field, long absent) {
    return value(field).isEmpty() ? absent : number(field);
  }

  public int smallNumber(String field) {
    long number = number(field);
    if (number != (int) number) {
      throw malformed("%s=%d: expected a number of 32 bits".formatted(field, number));
    }
    return (int) number;
  }

  public int smallNumber(String field, int absent) {
    return value(field).isEmpty() ? absent : smallNumber(field);
  }

  public boolean isTrue(String field) {
    return "true".equalsIgnoreCase(value(field));
  }

  /** The cluster's name of the topic in a field. */
  public String topic(String field) {
    return scope.topic(text(field));
  }

  /** The cluster's name of the consumer group in a field. */
  public String group(String field) {
    return scope.group(text(field));
  }

  public ByteString body() {
    return frame.body();
  }

  /** As {@link Permit#ignored}, for the topic and the consumer group that the request names. */
  public void ignored(Cause cause, String reason) {
    permit.ignored(cause, topicOf(frame, scope), groupOf(frame, scope), reason);
  }

  /** Returns {@link Answer#SILENCE}, and reports the reason to operators. */
  public Answer unanswered(RemotingException why) {
    ignored(
        why.code() == ResponseCode.NO_TOPIC ? Cause.TOPIC_MISSING : Cause.NOT_SERVED,
        why.getMessage());
    return Answer.SILENCE;
  }

  /** The cluster's name of the topic in the fields of any request; empty if they have none. */
  public static String topicOf(Frame frame, NameScope scope) {
    String name = either(frame, "topic", "originTopic");
    return name.isEmpty() ? "" : scope.topic(name);
  }

  /** The same for the consumer group. */
  public static String groupOf(Frame frame, NameScope scope) {
    String name = either(frame, "consumerGroup", "group");
    return name.isEmpty() ? "" : scope.group(name);
  }

  private String value(String field) {
    return frame.fields().getOrDefault(field, "");
  }

  private static String either(Frame frame, String field, String other) {
    String value = frame.fields().get(field);
    return value != null ? value : frame.fields().getOrDefault(other, "");
  }

  private static RemotingException malformed(String why) {
    return new RemotingException(ResponseCode.SYSTEM_ERROR, why);
  }
}
