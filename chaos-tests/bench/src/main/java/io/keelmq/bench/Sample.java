package io.keelmq.bench;

import com.google.gson.JsonObject;

/**
 * One measurement.
 *
 * @param run samples of one run were measured in turn; only they are compared
 * @param result as the measuring program printed it; not changed
 */
record Sample(String run, String broker, Scenario scenario, JsonObject result) {

  /** The broker with which the others of a run are compared. */
  static final String KEELMQ = "keelmq";
}
