/**
 * The program behind {@code scripts/demo}: kills a leader under load and accounts for every
 * message.
 */
package io.keelmq.local.demo;
