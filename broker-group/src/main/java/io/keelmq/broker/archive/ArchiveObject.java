package io.keelmq.broker.archive;

/**
 * What a reader must know about an object.
 *
 * @param name in the {@link ObjectStore}
 * @param bytes of the whole object
 * @param footerBytes of the footer with the trailer, so that one request fetches them
 * @param checksum of the footer, which has the checksums of all other bytes
 */
public record ArchiveObject(String name, long bytes, int footerBytes, int checksum) {}
