package io.keelmq.client.migrate.rocketmq;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** What the import takes from the jars of a RocketMQ installation. Thread-safe. */
public interface Sdk extends AutoCloseable {
  /** Sends one signed request, and waits for the answer, which may be an error. */
  Answer call(String address, int code, Map<String, String> fields, byte[] body, Duration timeout)
      throws IOException;

  /** The same without a body. */
  default Answer call(String address, int code, Map<String, String> fields, Duration timeout)
      throws IOException {
    return call(address, code, fields, new byte[0], timeout);
  }

  /**
   * Decodes one record of RocketMQ's commit log.
   *
   * @return its message, or those of a batch that is stored as one record; none if it is damaged
   */
  List<StoredMessage> decode(ByteBuffer record);

  /** Reads a file as a broker reads {@code plain_acl.yml}. */
  Map<?, ?> readYaml(Path file) throws IOException;

  @Override
  void close();
}
