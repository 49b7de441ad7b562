/**
 * {@code scripts/bench size} and {@code archive}: clusters that grow in one direction each, what
 * their work then costs, and whether that meets the requirements. The rows run on the main thread.
 */
package io.keelmq.bench.size;
