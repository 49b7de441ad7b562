/**
 * Decides about sends, and recognizes their repeats by sequence or message id. Part of the state
 * machine, and used through {@code machine}.
 */
package io.keelmq.broker.state.sends;
