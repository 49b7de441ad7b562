package io.keelmq.remoting.transport;

import io.keelmq.edge.memory.RequestGate;

/**
 * The bytes of one frame at one gate: waited for, then reserved, then released. Owned by the
 * connection's event loop, except for the gate's calls.
 */
final class Admission implements RequestGate.Waiter {

  private final RequestGate gate;
  private final long bytes;
  private final Runnable wake;
  private boolean asked;
  private boolean ended;
  private volatile boolean granted;

  /**
   * @param wake called on any thread when the bytes are reserved after a wait
   */
  Admission(RequestGate gate, long bytes, Runnable wake) {
    this.gate = gate;
    this.bytes = bytes;
    this.wake = wake;
  }

  /** Whether the bytes are reserved. The first call asks for them. */
  boolean isGranted() {
    if (!asked) {
      asked = true;
      if (gate.admit(this)) {
        granted = true;
      }
    }
    return granted;
  }

  /** Releases the bytes, or ends the wait for them. Idempotent. */
  void end() {
    boolean had = asked && !ended;
    ended = true;
    // A waiter that is not in the queue has its bytes, also if it has not been notified yet.
    if (had && (granted || !gate.leaveLine(this))) {
      gate.release(bytes);
    }
  }

  @Override
  public long waitsFor() {
    return bytes;
  }

  @Override
  public void admitted() {
    granted = true;
    wake.run();
  }
}
