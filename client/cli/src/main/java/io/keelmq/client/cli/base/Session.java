package io.keelmq.client.cli.base;

import io.keelmq.client.Admin;
import io.keelmq.client.Inspector;
import io.keelmq.client.KeelClient;
import io.keelmq.client.Producer;
import io.keelmq.common.HostPort;
import java.time.Duration;
import java.util.stream.Collectors;

/** The connection of one command to its cluster. Thread-safe. */
public record Session(KeelClient client, Topology topology) implements AutoCloseable {

  /** See {@link #connect}. */
  public interface Connector {
    Session connect(String endpoints, Duration timeout);
  }

  /**
   * Does not block.
   *
   * @param endpoints name servers, host:port,host:port
   * @param timeout of each call
   * @throws IllegalArgumentException if an address is not valid
   */
  public static Session connect(String endpoints, Duration timeout) {
    String checked =
        HostPort.parseList(endpoints).stream()
            .map(HostPort::toString)
            .collect(Collectors.joining(","));
    KeelClient client = KeelClient.builder().endpoints(checked).callTimeout(timeout).build();
    return new Session(client, new ClientTopology(client, client.admin()));
  }

  public Admin admin() {
    return client.admin();
  }

  public Inspector inspector() {
    return client.inspector();
  }

  /** A send waits for space in the buffer as long as for its receipt. */
  public Producer openProducer(long bufferBytes, Duration timeout) {
    return client
        .producer()
        .bufferBytes(bufferBytes)
        .maxBlock(timeout)
        .deliveryTimeout(timeout)
        .open();
  }

  @Override
  public void close() {
    client.close();
  }
}
