package io.keelmq.client;

import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.keelmq.client.admin.SpreadInspector;
import io.keelmq.client.route.ClientCore;
import io.keelmq.common.Credentials;
import io.keelmq.common.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A connection to a cluster. Its producers, consumers, readers and admins share its connections,
 * routes and one thread. Thread-safe; one per application is enough.
 *
 * <p>Name servers push the routes. If a replica or name server fails, or the leader changes, calls
 * are delayed but do not fail, as long as a majority of the group is up and the client knows its
 * routes.
 */
public final class KeelClient implements AutoCloseable {

  /** The maximum number of name servers of a cluster. */
  static final int MAX_ENDPOINTS = 32;

  private final ClientCore core;
  private final Tracing tracing;

  private KeelClient(Builder from) {
    tracing = from.tracing;
    core =
        new ClientCore(
            from.endpoints,
            from.callTimeout,
            from.credentials.get(),
            from.user.get(),
            from.interceptors,
            from.nanos);
    core.start();
  }

  /**
   * Creates a client with default options.
   *
   * @param endpoints name servers, {@code "host:port,host:port"}
   */
  public static KeelClient connect(String endpoints) {
    return builder().endpoints(endpoints).build();
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Returns a builder for a producer. */
  public Producer.Builder producer() {
    return new Producer.Builder(core, tracing);
  }

  /** Returns a builder for a reader of one topic. */
  public Reader.Builder reader(String topic) {
    return new Reader.Builder(core, topic);
  }

  /** Returns access to delayed and half messages by id, with the client's call timeout. */
  public HeldMessages heldMessages() {
    return new HeldMessages(core, core.callTimeout());
  }

  /** Returns a builder for a consumer of a lease group. */
  public Consumer.Builder consumer() {
    return new Consumer.Builder(core, tracing);
  }

  /**
   * Blocks until a name server answers. Optional: it lets a program fail early if there is no
   * cluster, while other calls wait for one until their timeout.
   *
   * @param patience while no name server accepts connections; one that does has the call timeout
   * @throws Unavailable with each name server and its reason
   */
  public void awaitNameServer(Duration patience) {
    core.routes().awaitNameServer(patience, core.callTimeout());
  }

  /** Returns an admin client that uses the client's call timeout. */
  public Admin admin() {
    return new Admin(core, core.callTimeout());
  }

  public Inspector inspector() {
    return new SpreadInspector(core, core.callTimeout());
  }

  /**
   * Closes all producers (without waiting for buffered messages: call {@link Producer#flush}
   * first), consumers (as {@link Consumer#abandon} does: close them first), readers and
   * connections. Unsettled messages fail with {@link OutcomeUnknown} if they were sent to a
   * replica, otherwise with {@link ClientClosed}. Idempotent.
   */
  @Override
  public void close() {
    core.close();
  }

  /** Builds a client. Not thread-safe. */
  public static final class Builder {

    private List<HostPort> endpoints = List.of(new HostPort("127.0.0.1", 9876));
    private Duration callTimeout = Duration.ofSeconds(10);
    private Supplier<ChannelCredentials> credentials = Options::transportOfProcess;
    private Supplier<Optional<Credentials>> user = Options::userOfProcess;
    private final List<ClientInterceptor> interceptors = new ArrayList<>();
    private LongSupplier nanos = System::nanoTime;
    private Tracing tracing = new Tracing() {};

    private Builder() {}

    /**
     * The name servers, {@code "host:port,host:port"}; default {@code 127.0.0.1:9876}.
     *
     * @throws IllegalArgumentException with the expected and the found value
     */
    public Builder endpoints(String nameServers) {
      List<HostPort> parsed = HostPort.parseList(nameServers);
      if (parsed.isEmpty() || parsed.size() > MAX_ENDPOINTS) {
        throw new IllegalArgumentException(
            "endpoints \"%s\": expected 1 to %d name servers, host:port,host:port"
                .formatted(nameServers, MAX_ENDPOINTS));
      }
      endpoints = parsed.stream().distinct().toList();
      return this;
    }

    /**
     * The timeout of {@link Admin} calls and, by default, of opening readers and consumers; default
     * 10 s.
     */
    public Builder callTimeout(Duration timeout) {
      callTimeout = Options.positive("callTimeout", timeout);
      return this;
    }

    /**
     * The transport credentials. Default: TLS if the environment variable {@code KEELMQ_TLS_CA}
     * names the file of an authority, or {@code KEELMQ_TLS_CERTIFICATE} and {@code KEELMQ_TLS_KEY}
     * those of a user's certificate; otherwise plaintext. System properties such as {@code
     * keelmq.tls.ca} take precedence.
     */
    public Builder credentials(ChannelCredentials credentials) {
      Objects.requireNonNull(credentials);
      this.credentials = () -> credentials;
      return this;
    }

    /**
     * The user that makes the calls, for a cluster with users. Default: the access key in the
     * environment variable {@code KEELMQ_ACCESS_KEY} with the secret in the file that {@code
     * KEELMQ_SECRET_FILE} names, or in {@code KEELMQ_SECRET}; no user if none of them is set. The
     * system properties {@code keelmq.access.key} and {@code keelmq.secret.file} take precedence.
     *
     * <p>An attacker who reads a signed call on the network can repeat it: secure connections by
     * {@link #credentials}.
     *
     * @throws IllegalArgumentException with the expected format, without the secret
     */
    public Builder user(String accessKey, String secret) {
      var given = new Credentials(accessKey, secret);
      user = () -> Optional.of(given);
      return this;
    }

    /** Signs no call, whatever the environment says. A certificate can still name the user. */
    public Builder withoutUser() {
      user = Optional::empty;
      return this;
    }

    /** Traces the sends of all producers and the calls of all listeners. Default: no tracing. */
    public Builder tracing(Tracing tracing) {
      this.tracing = Objects.requireNonNull(tracing, "tracing");
      return this;
    }

    /** Adds an interceptor to all gRPC calls. It must not block. */
    public Builder interceptor(ClientInterceptor interceptor) {
      interceptors.add(Objects.requireNonNull(interceptor));
      return this;
    }

    /** The monotonic clock by which deadlines pass. */
    Builder nanos(LongSupplier clock) {
      nanos = clock;
      return this;
    }

    /**
     * Creates the client. Does not block; the client connects in the background.
     *
     * @throws IllegalArgumentException if the environment names a user without a readable secret,
     *     or TLS files that cannot be used
     */
    public KeelClient build() {
      return new KeelClient(this);
    }
  }
}
