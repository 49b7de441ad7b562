package io.keelmq.broker.simulation.oracle;

/** What the simulation checks. The class of each check says what it requires. */
public enum Promise {
  STORED_ONCE,
  STORED_IN_ORDER,
  TRUE_PLACES,
  DELIVERED_IN_ORDER,
  NOTHING_BEFORE_START,
  SETTLED_FOR_GOOD,
  ONE_LEASE,
  TRUE_LAG,
  TRUE_QUEUES,
  TRUE_RETENTION,
  NO_FINAL_ERRORS,
  SENDS_END,
  MOVES_END,
  OTHERS_PASS_HELD,
  NOTHING_LOST,
  MISSED_IS_COUNTED,
  RESUMED_AFTER_RESTORE;

  Check newCheck() {
    return switch (this) {
      case STORED_ONCE -> new StoredOnce();
      case STORED_IN_ORDER -> new StoredInOrder();
      case TRUE_PLACES -> new TruePlaces();
      case DELIVERED_IN_ORDER -> new DeliveredInOrder();
      case NOTHING_BEFORE_START -> new NothingBeforeStart();
      case SETTLED_FOR_GOOD -> new SettledForGood();
      case ONE_LEASE -> new OneLease();
      case TRUE_LAG -> new TrueLag();
      case TRUE_QUEUES -> new TrueQueues();
      case TRUE_RETENTION -> new TrueRetention();
      case NO_FINAL_ERRORS -> new NoFinalErrors();
      case SENDS_END -> new SendsEnd();
      case MOVES_END -> new MovesEnd();
      case OTHERS_PASS_HELD -> new OthersPassHeld();
      case NOTHING_LOST -> new NothingLost();
      case MISSED_IS_COUNTED -> new MissedIsCounted();
      case RESUMED_AFTER_RESTORE -> new ResumedAfterRestore();
    };
  }
}
