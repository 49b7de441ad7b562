package io.keelmq.rocketmq;

import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.server.Settings;
import java.util.List;
import java.util.Locale;

/**
 * How to treat the namespace in an SDK's configuration. RocketMQ ignores it since 5.2.0; earlier
 * versions make it part of the names.
 */
public enum Namespaces {
  /** Part of the names if such a topic exists, else ignored. */
  FALLBACK,
  /** Part of all names. */
  PREFIX,
  /** Ignored. */
  IGNORE;

  private static final String SETTING = "namespaces";
  private static final List<NameScope> GLOBAL = List.of(NameScope.GLOBAL);

  /** Must be the same on all brokers and name servers. */
  public static final Settings.Key KEY =
      Settings.key(
          SETTING,
          FALLBACK.lowerCase(),
          "Which topic a RocketMQ client with namespace ns gets for the name t. With"
              + " prefix it is ns%t, and with ignore t. With fallback it is ns%t if that"
              + " exists, and otherwise t.");

  /**
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  public static Namespaces of(Settings settings) {
    String found =
        settings.oneOf(SETTING, FALLBACK.lowerCase(), PREFIX.lowerCase(), IGNORE.lowerCase());
    return valueOf(found.toUpperCase(Locale.ROOT));
  }

  private String lowerCase() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * The scopes to search for a topic. The first one in which it exists applies, also to the
   * consumer groups that read it.
   *
   * @return one or two
   */
  public List<NameScope> scopes(Resource topic, Caller caller) {
    String namespace = topic.getResourceNamespace();
    // Node's SDK 1.0.8 sets the namespace of a topic in messages only, but sends it in the headers
    // of each call.
    if (namespace.isEmpty() && caller.isFromNodeSdk()) {
      namespace = caller.namespace();
    }
    if (namespace.isEmpty() || this == IGNORE) {
      return GLOBAL;
    }
    var own = new NameScope(namespace);
    return this == PREFIX ? List.of(own) : List.of(own, NameScope.GLOBAL);
  }

  /**
   * The one scope of a Remoting request. Many name a group and no topic, so it cannot depend on
   * which topics exist. {@link #FALLBACK} ignores the namespace, as RocketMQ does.
   *
   * @param namespace from the client's setting "namespaceV2"; an older namespace is in the names
   */
  public NameScope remotingScope(String namespace) {
    return this == PREFIX ? new NameScope(namespace) : NameScope.GLOBAL;
  }
}
