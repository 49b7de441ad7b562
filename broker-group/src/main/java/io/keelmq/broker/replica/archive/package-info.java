/**
 * Moves the bodies of old messages from a replica's log to the archive, reads and repairs them
 * there, and deletes the objects that no row needs. {@link
 * io.keelmq.broker.replica.archive.Archiver} does all work that blocks, on a thread of its own. It
 * may import {@code retention}, which knows the rows of each segment, and {@code
 * io.keelmq.broker.archive}, which knows objects and stores.
 */
package io.keelmq.broker.replica.archive;
