package io.keelmq.remoting;

/** Refuses a request. A handler throws it, or completes with it; the message becomes the remark. */
public final class RemotingException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final ResponseCode code;

  public RemotingException(ResponseCode code, String remark) {
    this(code, remark, null);
  }

  private RemotingException(ResponseCode code, String remark, Throwable cause) {
    super(remark, cause, false, false);
    this.code = code;
  }

  public RemotingException causedBy(Throwable cause) {
    return new RemotingException(code, getMessage(), cause);
  }

  public ResponseCode code() {
    return code;
  }

  public Answer answer() {
    return Answer.of(code, getMessage());
  }
}
