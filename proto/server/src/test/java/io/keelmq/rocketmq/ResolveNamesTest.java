package io.keelmq.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Metadata;
import io.keelmq.common.HostPort;
import io.keelmq.rocketmq.v2.Address;
import io.keelmq.rocketmq.v2.Endpoints;
import io.keelmq.route.TopicLayout;
import io.keelmq.server.HostNames;
import io.keelmq.v1.TopicType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ResolveNamesTest {

  private static final String NAMES = "n1 n2 n3";
  private static final String ADDRESSES = "10.0.0.1 10.0.0.2 10.0.0.3";
  private static final List<HostPort> BROKERS =
      Stream.of("n1", "n2", "n3").map(name -> new HostPort(name, 8081)).toList();

  private final Map<String, String> dns =
      new HashMap<>(Map.of("n1", "10.0.0.1", "n2", "10.0.0.2", "n3", "10.0.0.3"));
  private final HostNames names =
      new HostNames(
          name -> Optional.ofNullable(dns.get(name)).flatMap(HostNames::literal), Runnable::run);

  private RouteShaper.Group group =
      new RouteShaper.Group("g0", BROKERS, Optional.empty(), Optional.empty());

  private String hosts(ResolveNames setting, Caller caller, String accessPoint) {
    names.refresh(group.replicas());
    var place =
        new RouteShaper.Place(TopicLayout.whole("t", TopicType.FIFO, 1, "g0"), List.of(group));
    var endpoints =
        Endpoints.newBuilder().addAddresses(Address.newBuilder().setHost(accessPoint)).build();
    return setting.apply(place, names, caller, endpoints).groups().get(0).replicas().stream()
        .map(HostPort::host)
        .collect(Collectors.joining(" "));
  }

  private String hostsFor(String client) {
    return hosts(ResolveNames.AUTO, caller(Sdk.JAVA, client, true), "ns1");
  }

  private static Caller caller(Sdk sdk, String host, boolean tls) {
    return new Caller("c", sdk, "", host, new Metadata(), tls);
  }

  @Test
  void onlyClientsInTheNetworkOfTheBrokersGetAddresses() {
    assertEquals(ADDRESSES, hostsFor("10.0.9.9"));
    assertEquals(NAMES, hostsFor("10.1.0.7"));
    assertEquals(NAMES, hostsFor("127.0.0.1"));
    assertEquals(NAMES, hostsFor("a name, which is not looked up"));
    assertEquals(NAMES, hosts(ResolveNames.AUTO, caller(Sdk.GO, "10.0.0.254", false), "localhost"));
  }

  @Test
  void theSettingOverridesTheGuess() {
    assertEquals(
        ADDRESSES, hosts(ResolveNames.ALWAYS, caller(Sdk.GO, "203.0.113.7", false), "ns1"));
    assertEquals(NAMES, hosts(ResolveNames.NEVER, caller(Sdk.GO, "10.0.9.9", false), "ns1"));
  }

  @Test
  void clientsThatCheckCertificatesKeepTheNames() {
    assertEquals(
        NAMES, hosts(ResolveNames.ALWAYS, caller(Sdk.PYTHON_TLS, "10.0.9.9", true), "ns1"));
  }

  @Test
  void theStableAddressIsResolvedOnlyOnRequestAndWithoutTls() {
    group = RouteShaper.Group.at("g0", BROKERS.get(0));
    Caller plain = caller(Sdk.JAVA, "10.0.9.9", false);

    assertEquals("10.0.0.1", hosts(ResolveNames.ALWAYS, plain, "ns1"));
    assertEquals("n1", hosts(ResolveNames.AUTO, plain, "ns1"));
    assertEquals("n1", hosts(ResolveNames.ALWAYS, caller(Sdk.JAVA, "10.0.9.9", true), "ns1"));
  }

  @Test
  void nodeKeepsTheNames() {
    assertEquals(NAMES, hosts(ResolveNames.ALWAYS, caller(Sdk.NODE, "10.0.9.9", false), "ns1"));
  }

  @Test
  void namesBehindOneProxyStay() {
    dns.replaceAll((name, address) -> "10.0.0.80");

    assertEquals(NAMES, hostsFor("10.0.9.9"));
  }

  @Test
  void aNameKeepsItsAddressUntilItHasAnotherOne() {
    assertEquals(ADDRESSES, hostsFor("10.0.9.9"));

    dns.remove("n2");
    assertEquals(ADDRESSES, hostsFor("10.0.9.9"));

    dns.put("n2", "10.0.0.12");
    assertEquals("10.0.0.1 10.0.0.12 10.0.0.3", hostsFor("10.0.9.9"));
  }

  @Test
  void aNameThatNeverResolvedIsLeftOut() {
    dns.remove("n2");

    assertEquals("10.0.0.1 10.0.0.3", hostsFor("10.0.9.9"));
  }
}
