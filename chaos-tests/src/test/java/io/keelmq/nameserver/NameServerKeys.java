package io.keelmq.nameserver;

import io.keelmq.server.Settings;
import java.util.List;

/** Gives the name server's settings to tests in other packages. */
public final class NameServerKeys {
  public static final List<Settings.Key> ALL = NameServerOptions.KEYS;

  private NameServerKeys() {}
}
