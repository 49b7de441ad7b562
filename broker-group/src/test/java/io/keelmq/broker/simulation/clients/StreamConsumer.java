package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Subscription;
import java.util.Map;
import java.util.TreeMap;

/** A consumer with a stream to each broker group of its topic, like that of the client library. */
public final class StreamConsumer implements Member {

  private static final long ROUTES_MILLIS = 500;
  private static final double SLOW_CONNECT_RATE = 0.05;

  private final Client client;
  private final String name;
  private final Subscription group;
  private final double returnRate;
  private final boolean slow;
  private final Map<String, ConsumerLink> links = new TreeMap<>();
  private String tags = "";
  private boolean joined;

  /** Rises with each join, so that the timer of an earlier one ends. */
  private int joins;

  /**
   * @param returnRate the probability that it returns a delivery instead of processing it
   * @param slow whether it takes seconds to reach all broker groups
   */
  public StreamConsumer(
      Client client, String name, Subscription group, double returnRate, boolean slow) {
    this.client = client;
    this.name = name;
    this.group = group;
    this.returnRate = returnRate;
    this.slow = slow;
  }

  @Override
  public void join() {
    if (!joined) {
      joined = true;
      client.model().requested(group);
      followRoutes(++joins);
    }
  }

  /** Joins with a filter. */
  public void joinFor(String wantedTags) {
    tags = wantedTags;
    join();
  }

  private void followRoutes(int ofJoin) {
    if (!joined || ofJoin != joins) {
      return;
    }
    for (String brokerGroup : client.layout(group.topic()).groups()) {
      if (!links.containsKey(brokerGroup) && connectsNow()) {
        var link =
            new ConsumerLink(client, name, group, brokerGroup, tags, returnRate, this::opened);
        links.put(brokerGroup, link);
        link.open();
      }
    }
    client.within(ROUTES_MILLIS, () -> followRoutes(ofJoin));
  }

  private boolean connectsNow() {
    return !slow || links.isEmpty() || client.world().chance(SLOW_CONNECT_RATE);
  }

  private void opened() {
    if (slow
        || client.trueLayout(group.topic()).groups().stream()
            .allMatch(brokerGroup ->
                links.containsKey(brokerGroup) && links.get(brokerGroup).wasOpened())) {
      client.model().started(group);
    }
  }

  @Override
  public void leave() {
    joined = false;
    links.values().forEach(ConsumerLink::close);
    links.clear();
  }
}
