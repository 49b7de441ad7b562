/**
 * Runs decoders on damaged and random input. The tests that use it are named {@code *FuzzTest}, and
 * each is in the package of its decoders. {@code scripts/fuzz} runs them for longer.
 */
package io.keelmq.fuzz;
