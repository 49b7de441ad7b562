package io.keelmq.server;

import io.keelmq.common.HostPort;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The IP addresses of the brokers' host names, looked up in the background. A name that stops
 * resolving keeps its last address, so that routes stay the same while a container restarts.
 * Thread-safe; no call blocks.
 */
public final class HostNames {

  private static final int LOOKUP_THREADS = 4;
  private static final int LOOKUPS_WAITING = 1_024;

  private static final Pattern IPV4 =
      Pattern.compile("((25[0-5]|2[0-4][0-9]|[01]?[0-9]?[0-9])(\\.(?!$)|$)){4}");

  private final Function<String, Optional<InetAddress>> dns;
  private final Executor lookups;
  private final Map<String, InetAddress> addresses = new ConcurrentHashMap<>();
  private final Set<String> pending = ConcurrentHashMap.newKeySet();
  private final Set<HostPort> kept = ConcurrentHashMap.newKeySet();

  public HostNames(Scheduler scheduler) {
    this(HostNames::lookUp, scheduler.pool("keelmq-dns", LOOKUP_THREADS, LOOKUPS_WAITING));
  }

  /**
   * @param dns may block
   */
  public HostNames(Function<String, Optional<InetAddress>> dns, Executor lookups) {
    this.dns = dns;
    this.lookups = lookups;
  }

  private static Optional<InetAddress> lookUp(String name) {
    try {
      InetAddress[] all = InetAddress.getAllByName(name);
      return Optional.of(
          Arrays.stream(all).filter(Inet4Address.class::isInstance).findFirst().orElse(all[0]));
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }

  /** Adds an address of the configuration to each {@link #refresh}. */
  public void keep(HostPort address) {
    kept.add(address);
  }

  /**
   * Looks up the names of these brokers again, and forgets all others. Call it at least every
   * second.
   */
  public void refresh(Collection<HostPort> brokers) {
    Set<String> names =
        Stream.concat(brokers.stream(), kept.stream())
            .map(HostPort::host)
            .filter(HostNames::isName)
            .collect(Collectors.toSet());
    addresses.keySet().retainAll(names);
    names.stream().filter(pending::add).forEach(this::refresh);
  }

  private void refresh(String name) {
    try {
      lookups.execute(() -> {
        try {
          dns.apply(name).ifPresent(address -> addresses.put(name, address));
        } finally {
          pending.remove(name);
        }
      });
    } catch (RejectedExecutionException e) {
      pending.remove(name);
    }
  }

  /** The address of a name or of a literal; empty if the name has not resolved yet. */
  public Optional<InetAddress> address(String host) {
    return isName(host) ? Optional.ofNullable(addresses.get(host)) : literal(host);
  }

  /** Empty unless the text is an IP address. Asks no DNS server. */
  public static Optional<InetAddress> literal(String host) {
    if (isName(host)) {
      return Optional.empty();
    }
    // In brackets, the JDK does not take a malformed address for a name.
    return lookUp(host.indexOf(':') < 0 ? host : "[" + host + "]");
  }

  public static boolean isName(String host) {
    return host.indexOf(':') < 0 && !IPV4.matcher(host).matches();
  }
}
