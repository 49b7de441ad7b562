package io.keelmq.broker.archive;

import java.net.URI;
import java.util.function.Supplier;

/**
 * How to reach a bucket.
 *
 * @param prefix of all keys; empty, or with a slash at its end
 */
record S3Bucket(
    URI endpoint,
    String region,
    boolean isPathStyle,
    String name,
    String prefix,
    Supplier<S3Keys> keys) {}
