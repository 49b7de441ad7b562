/** Rounds of power losses, and the checks of what a replica must still have. */
package io.keelmq.chaos.power;
