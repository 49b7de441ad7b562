package io.keelmq.local;

/**
 * The state of a node as seen from outside. Immutable.
 *
 * @param role LEADER, FOLLOWER, CANDIDATE, UNINITIALIZED, NAME_SERVER; "-" if it is unknown
 * @param state the state of its process
 * @param pid 0 if there is no process
 * @param reason why it is not ready, or empty
 */
public record NodeStatus(Node node, String role, State state, long pid, String reason) {

  public enum State {
    READY,
    /** The process runs, but cannot serve requests (yet). */
    NOT_READY,
    PAUSED,
    /** The process ended without {@code stop}. */
    DEAD,
    STOPPED
  }

  public boolean isLeader() {
    return role.equals("LEADER");
  }
}
