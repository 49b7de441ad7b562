package io.keelmq.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Metadata;
import io.keelmq.common.ConfigurationException;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.server.Settings;
import java.util.List;
import org.junit.jupiter.api.Test;

class NamespacesTest {

  private static final Resource ORDERS =
      Resource.newBuilder().setResourceNamespace("ns").setName("orders").build();

  private static List<String> names(Namespaces namespaces, Resource topic, Caller caller) {
    return namespaces.scopes(topic, caller).stream()
        .map(scope -> scope.topic(topic.getName()))
        .toList();
  }

  private static Namespaces setting(String... arguments) {
    return Namespaces.of(Settings.parse(List.of(Namespaces.KEY), List.of(arguments)));
  }

  @Test
  void theSettingSelectsThePossibleNamesOfATopic() {
    assertEquals(List.of("ns%orders", "orders"), names(setting(), ORDERS, Caller.UNKNOWN));
    assertEquals(
        List.of("ns%orders", "orders"),
        names(setting("namespaces=fallback"), ORDERS, Caller.UNKNOWN));
    assertEquals(List.of("ns%orders"), names(setting("namespaces=prefix"), ORDERS, Caller.UNKNOWN));
    assertEquals(List.of("orders"), names(setting("namespaces=ignore"), ORDERS, Caller.UNKNOWN));
    assertThrows(ConfigurationException.class, () -> setting("namespaces=off"));
  }

  @Test
  void withoutANamespaceThereIsOneName() {
    Resource topic = Resource.newBuilder().setName("orders").build();

    for (Namespaces namespaces : Namespaces.values()) {
      assertEquals(List.of("orders"), names(namespaces, topic, Caller.UNKNOWN));
    }
  }

  @Test
  void readsTheNamespaceOfNodeClientsFromTheirMetadata() {
    Resource topic = Resource.newBuilder().setName("orders").build();
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-namespace", Metadata.ASCII_STRING_MARSHALLER), "ns");

    assertEquals(
        List.of("orders"),
        names(Namespaces.PREFIX, topic, new Caller("c", Sdk.NODE, "1.0.8", "", headers)),
        "the leader would not see the user agent, and serve another topic than the checked one");
    headers.put(Metadata.Key.of("x-mq-language", Metadata.ASCII_STRING_MARSHALLER), "HTTP");
    assertEquals(
        List.of("ns%orders", "orders"),
        names(Namespaces.FALLBACK, topic, new Caller("c", Sdk.NODE, "1.0.8", "", headers)));
    headers.discardAll(Metadata.Key.of("x-mq-language", Metadata.ASCII_STRING_MARSHALLER));
    assertEquals(
        List.of("orders"),
        names(Namespaces.FALLBACK, topic, new Caller("c", Sdk.OTHER, "5.2.0", "", headers)));
  }

  @Test
  void theDeadLetterTopicContainsTheNamespaceOfItsGroup() {
    var scope = new NameScope("ns");

    assertEquals("ns%billing", scope.group("billing"));
    assertEquals("%DLQ%ns%billing", scope.topic("%DLQ%billing"));
    assertEquals("%DLQ%billing", NameScope.GLOBAL.topic("%DLQ%billing"));
  }
}
