/**
 * The program {@code scripts/bench}. It measures clusters in turn, and compares their medians. The
 * packages inside it have its commands. None imports a fault program.
 */
package io.keelmq.bench;
