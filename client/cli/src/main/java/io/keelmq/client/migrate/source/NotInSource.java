package io.keelmq.client.migrate.source;

import io.keelmq.v1.Code;

/** The operator has named a topic or group that RocketMQ does not have. */
public final class NotInSource extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Code code;

  public NotInSource(Code code, String what) {
    super("RocketMQ has no " + what);
    this.code = code;
  }

  public Code code() {
    return code;
  }
}
