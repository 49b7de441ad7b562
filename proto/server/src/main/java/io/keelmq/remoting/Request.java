package io.keelmq.remoting;

import com.google.protobuf.ByteString;
import io.keelmq.rocketmq.NameScope;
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
    return Optional.ofNullable(frame.fields().get(field)).filter(value -> !value.isEmpty());
  }

  public String text(String field) {
    return find(field).orElseThrow(() -> malformed("the field " + field + " is missing"));
  }

  public long number(String field) {
    try {
      return Long.parseLong(text(field));
    } catch (NumberFormatException e) {
      throw malformed("%s=%.64s: expected a whole number".formatted(field, text(field)));
    }
  }

  public long number(String field, long absent) {
    return find(field).isPresent() ? number(field) : absent;
  }

  public int smallNumber(String field) {
    long number = number(field);
    if (number != (int) number) {
      throw malformed("%s=%d: expected a number of 32 bits".formatted(field, number));
    }
    return (int) number;
  }

  public int smallNumber(String field, int absent) {
    return find(field).isPresent() ? smallNumber(field) : absent;
  }

  public boolean isTrue(String field) {
    return find(field).filter("true"::equalsIgnoreCase).isPresent();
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

  private static RemotingException malformed(String why) {
    return new RemotingException(ResponseCode.SYSTEM_ERROR, why);
  }
}
