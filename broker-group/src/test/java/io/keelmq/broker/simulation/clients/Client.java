package io.keelmq.broker.simulation.clients;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.keelmq.broker.serve.cluster.KnownRoutes;
import io.keelmq.broker.simulation.cluster.Cluster;
import io.keelmq.broker.simulation.cluster.RemotingSocket;
import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.ModelTopic;
import io.keelmq.broker.simulation.world.Host;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.common.BrokerGroupHeader;
import io.keelmq.common.StatusDetails;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Code;
import io.keelmq.v1.ErrorDetail;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A process of an application: its routes, and calls to brokers that it picks at random. */
public final class Client {

  private static final long CALL_SECONDS = 8;
  private static final long RETRY_MILLIS = 200;

  private final Host host;
  private final Cluster cluster;
  private final Model model;
  private final KnownRoutes routes;

  public Client(Host host, Cluster cluster, Model model) {
    this.host = host;
    this.cluster = cluster;
    this.model = model;
    this.routes = cluster.nameServers().watch(host);
  }

  World world() {
    return host.world();
  }

  Model model() {
    return model;
  }

  /** The queues of an existing topic, as far as this client knows. */
  public TopicLayout layout(ModelTopic topic) {
    return routes.table().topic(topic.name()).orElseThrow();
  }

  /** The queues of a topic, whether this client knows them or not. */
  TopicLayout trueLayout(ModelTopic topic) {
    return cluster.nameServers().newest().topic(topic.name()).orElseThrow();
  }

  /** The broker groups that have queues of a topic, which need not exist. */
  List<String> groupsOf(String topic) {
    return routes
        .table()
        .topic(topic)
        .map(layout -> List.copyOf(layout.groups()))
        .orElse(List.of());
  }

  List<String> allGroups() {
    return cluster.groupNames();
  }

  RemotingSocket connect() {
    return cluster.connect(host);
  }

  Channel anyBroker() {
    return cluster.network().channel(host, world().pick(cluster.addresses()));
  }

  /** A channel to any broker for the calls of one broker group. */
  Channel anyBroker(String group) {
    return ClientInterceptors.intercept(anyBroker(), BrokerGroupHeader.naming(group));
  }

  /** Makes a call with one request. A stream of responses is collected. */
  <Q, R> void call(
      Channel channel,
      MethodDescriptor<Q, R> method,
      Q request,
      Consumer<List<R>> done,
      Consumer<ErrorDetail> failed) {
    call(channel, method, request, new ArrayList<>(), done, failed);
  }

  /** The same for a caller that also needs the responses of a call that fails. */
  <Q, R> void call(
      Channel channel,
      MethodDescriptor<Q, R> method,
      Q request,
      List<R> responses,
      Consumer<List<R>> done,
      Consumer<ErrorDetail> failed) {
    Deadline deadline = Deadline.after(CALL_SECONDS, TimeUnit.SECONDS, world().ticker());
    ClientCalls.asyncServerStreamingCall(
        channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline)),
        request,
        new Responses<>(responses::add, () -> done.accept(responses), failed));
  }

  /**
   * Reports an error to the model, unless the protocol asks the client to try again.
   *
   * @param expected further codes that the caller handles
   */
  void check(String caller, ErrorDetail error, Code... expected) {
    Code code = error.getCode();
    if (!StatusDetails.isRetryable(code)
        && code != Code.OUTCOME_UNKNOWN
        && !List.of(expected).contains(code)) {
      model.failed(caller, code + ": " + error.getMessage());
    }
  }

  void soon(Runnable task) {
    within(RETRY_MILLIS, task);
  }

  void within(long millis, Runnable task) {
    host.after(world().upToMillis(millis), task);
  }
}
