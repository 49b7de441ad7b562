package io.keelmq.client.migrate.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.ResponseCode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The answer of a server of RocketMQ. A missing remark or body is empty. */
public record Answer(int code, String remark, Map<String, String> fields, ByteString body) {
  /** Enough for the settings of some hundred thousand topics or groups. */
  private static final int MAX_VALUES = 16_000_000;

  /**
   * For {@link InstalledSdk}, which sees another copy of Protobuf or none. Takes over the array.
   */
  public Answer(int code, String remark, Map<String, String> fields, byte[] body) {
    this(code, remark, fields, UnsafeByteOperations.unsafeWrap(body));
  }

  public boolean is(ResponseCode expected) {
    return code == expected.number();
  }

  public long number(String field) throws IOException {
    try {
      return Long.parseLong(fields.get(field));
    } catch (NumberFormatException e) {
      throw new IOException("RocketMQ's answer lacks the number " + field, e);
    }
  }

  /** Reads a body that is an object. */
  public <T> T json(Function<RemotingJson, T> reader) throws IOException {
    return read(body, reader);
  }

  /** Reads a body that is a list of objects. RocketMQ sends no body for an empty list. */
  public <T> List<T> jsonList(Function<RemotingJson, T> reader) throws IOException {
    if (body.isEmpty()) {
      return List.of();
    }
    return read(
        ByteString.copyFromUtf8("{\"list\":").concat(body).concat(ByteString.copyFromUtf8("}")),
        json -> json.objects("list").stream().map(reader).toList());
  }

  static <T> T read(ByteString text, Function<RemotingJson, T> reader) throws IOException {
    try {
      return reader.apply(RemotingJson.parse(text, MAX_VALUES));
    } catch (RemotingException | NumberFormatException e) {
      throw new IOException("RocketMQ's answer is not understood: " + e.getMessage(), e);
    }
  }
}
