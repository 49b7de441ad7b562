package io.keelmq.broker.archive;

import java.net.URI;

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
    S3Identity identity) {

  String keyOf(String object) {
    return prefix + ObjectNames.checked(object);
  }

  String objectOf(String key) {
    return key.substring(prefix.length());
  }
}
