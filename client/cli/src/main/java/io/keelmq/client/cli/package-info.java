/**
 * The {@code keelmq} program. The packages inside it have the commands by subject, and {@code base}
 * has what they share. A command runs on the main thread, and uses the public API of the client.
 */
package io.keelmq.client.cli;
