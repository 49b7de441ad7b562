/**
 * Seeded runs of one broker group whose machines restart with wrong clocks, over weeks of virtual
 * time. Everything runs on the test's thread.
 */
package io.keelmq.broker.simulation.clocks;
