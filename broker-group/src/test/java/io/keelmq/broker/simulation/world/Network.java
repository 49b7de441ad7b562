package io.keelmq.broker.simulation.world;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Carries gRPC calls between hosts, in memory. */
public final class Network {

  private record Server(Host host, Map<String, ServerMethodDefinition<?, ?>> methods) {}

  private final World world;
  private final UnaryOperator<Object> tampering;
  private final Map<String, Server> servers = new HashMap<>();
  private final Set<Wire> open = new LinkedHashSet<>();
  private final Set<Set<String>> cutLinks = new HashSet<>();
  private long calls;

  /**
   * @param tampering may replace a request or a response, to plant a fault
   */
  public Network(World world, UnaryOperator<Object> tampering) {
    this.world = world;
    this.tampering = tampering;
  }

  /** Has no name, so that no broker asks a real resolver. The host n2 has port 8082. */
  public static String addressOf(String hostName) {
    return "127.0.0.1:808" + hostName.substring(1);
  }

  /** Replaces the earlier server of this name. */
  public void listen(Host host, List<ServerServiceDefinition> services) {
    var methods = new HashMap<String, ServerMethodDefinition<?, ?>>();
    services.stream()
        .flatMap(service -> service.getMethods().stream())
        .forEach(method -> methods.put(method.getMethodDescriptor().getFullMethodName(), method));
    servers.put(addressOf(host.name()), new Server(host, methods));
  }

  public Channel channel(Host from, String address) {
    return new Channel() {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new ClientEnd<>(
            from, method, options, client -> connect(from, address, method, client));
      }

      @Override
      public String authority() {
        return address;
      }
    };
  }

  /** Each end parses what it gets with its own marshaller, so their types may differ. */
  @SuppressWarnings("unchecked")
  private <Q, R> Optional<ServerEnd<Q, R>> connect(
      Host from, String address, MethodDescriptor<Q, R> method, ClientEnd<Q, R> client) {
    Server to = servers.get(address);
    String name =
        "call "
            + ++calls
            + " "
            + method.getBareMethodName()
            + " "
            + from.name()
            + ">"
            + to.host().name();
    if (!to.host().isAlive() || cutLinks.contains(link(from.name(), to.host().name()))) {
      world.note(name, "unreachable");
      return Optional.empty();
    }
    var served = (ServerMethodDefinition<Q, R>) to.methods().get(method.getFullMethodName());
    var wire = new Wire(name, from, to.host(), tampering, open::remove);
    var server = new ServerEnd<>(to.host(), served, wire, client);
    wire.onReset(client::reset, server::cancelled);
    open.add(wire);
    return Optional.of(server);
  }

  private static Set<String> link(String one, String other) {
    return new TreeSet<>(List.of(one, other));
  }

  /** The names of the calls to a host whose clients have not seen their end. */
  public List<String> openCallsTo(Host host) {
    return open.stream().filter(wire -> wire.server() == host).map(Wire::name).toList();
  }

  /** Breaks one of the open calls, if there is any. */
  public void breakAnyCall() {
    if (!open.isEmpty()) {
      world.pick(List.copyOf(open)).cut();
    }
  }

  /** Breaks the calls from and to a host. */
  public void breakCallsOf(Host host) {
    breakCalls(wire -> wire.client() == host || wire.server() == host);
  }

  /** Breaks the calls between two hosts, and refuses new ones for a while. */
  public void cutLink(String one, String other, long nanos) {
    Set<String> link = link(one, other);
    if (cutLinks.add(link)) {
      world.note("network", "cut " + link);
      breakCalls(wire -> link.equals(link(wire.client().name(), wire.server().name())));
      world.after(nanos, () -> cutLinks.remove(link));
    }
  }

  private void breakCalls(Predicate<Wire> which) {
    open.stream().filter(which).toList().forEach(Wire::cut);
  }
}
