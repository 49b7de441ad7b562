package io.keelmq.client.cli.base;

/** Exit codes of the command line. Scripts rely on them, so they never change. */
public final class ExitCodes {
  public static final int OK = 0;
  public static final int FAILED = 1;
  public static final int USAGE = 2;
  public static final int NOT_FOUND = 3;

  /** No cluster, no leader, or no answer in time. A retry may succeed. */
  public static final int UNAVAILABLE = 4;

  /** The request is valid but does not fit the current state. */
  public static final int PRECONDITION = 5;

  /** The user lacks a right. */
  public static final int FORBIDDEN = 6;

  private ExitCodes() {}
}
