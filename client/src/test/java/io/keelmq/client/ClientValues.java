package io.keelmq.client;

import io.keelmq.v1.Code;

/** Short ways to make the client's values in tests. */
public final class ClientValues {

  private ClientValues() {}

  public static RequestRejected rejected(Code code, String message) {
    return new RequestRejected(code, message);
  }

  public static Unavailable unavailable(String message) {
    return new Unavailable(Code.NO_LEADER, message);
  }

  public static OutcomeUnknown outcomeUnknown(String message) {
    return new OutcomeUnknown(Code.OUTCOME_UNKNOWN, message);
  }
}
