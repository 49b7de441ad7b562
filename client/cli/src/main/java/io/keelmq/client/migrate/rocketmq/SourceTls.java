package io.keelmq.client.migrate.rocketmq;

import java.nio.file.Path;
import java.util.Optional;

/**
 * How the import encrypts its connections to RocketMQ. The files have the PEM format.
 *
 * @param authority empty: any certificate is accepted, as RocketMQ's clients do by default
 * @param certificate of the client, for servers that ask for one. It is present if the key is
 */
public record SourceTls(Optional<Path> authority, Optional<Path> certificate, Optional<Path> key) {}
