package io.keelmq.client.cli.base;

/** Ends a command with one line that states the problem and what to do. */
public final class CliError extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final String code;

  /**
   * @param exitCode one of {@link ExitCodes}
   * @param code for programs, spelled as in the protocol
   */
  public CliError(int exitCode, String code, String message) {
    this(exitCode, code, message, null);
  }

  public CliError(int exitCode, String code, String message, Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
    this.code = code;
  }

  public static CliError usage(String message) {
    return new CliError(ExitCodes.USAGE, "INVALID_ARGUMENT", message);
  }

  /** The request is valid, but does not fit the state of the cluster. */
  public static CliError precondition(String message) {
    return new CliError(ExitCodes.PRECONDITION, "PRECONDITION_FAILED", message);
  }

  /** A leader or a broker does not answer. */
  public static CliError noLeader(String message) {
    return new CliError(ExitCodes.UNAVAILABLE, "NO_LEADER", message);
  }

  public static CliError outcomeUnknown(String message) {
    return new CliError(ExitCodes.UNAVAILABLE, "OUTCOME_UNKNOWN", message);
  }

  int exitCode() {
    return exitCode;
  }

  String code() {
    return code;
  }
}
