/**
 * The objects of the archive: the stores that keep them, their format, and their reader. This
 * package knows bodies only by their log addresses, and decides nothing about what is archived or
 * deleted. Calls of a store block, so the reader has threads of its own. It may import {@code
 * memory} and {@code state.model}.
 */
package io.keelmq.broker.archive;
