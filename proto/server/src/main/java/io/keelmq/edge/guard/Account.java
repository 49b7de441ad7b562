package io.keelmq.edge.guard;

import io.keelmq.access.Need;
import io.keelmq.access.Rights;
import java.net.InetAddress;
import java.util.List;

/** A user that may call. Immutable. {@link #toString} omits the secrets. */
public record Account(String name, boolean isSuper, Rights rights, List<String> secrets) {

  public boolean may(Need need, InetAddress from) {
    return isSuper || rights.allow(need, from);
  }

  @Override
  public String toString() {
    return name;
  }
}
