package io.keelmq.broker.serve.rocketmq;

import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.consume.ConsumerGroupCreator;
import io.keelmq.broker.serve.rocketmq.wire.CallerChecks;
import io.keelmq.broker.serve.rocketmq.wire.ResourceChecks;
import io.keelmq.broker.serve.rocketmq.wire.Statuses;
import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.serve.rpc.ReportedIdentity;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.HostPort;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.RepeatedRoutes;
import io.keelmq.rocketmq.ResolveNames;
import io.keelmq.rocketmq.RouteShaper;
import io.keelmq.rocketmq.Sdk;
import io.keelmq.rocketmq.v2.Endpoints;
import io.keelmq.rocketmq.v2.QueryAssignmentRequest;
import io.keelmq.rocketmq.v2.QueryAssignmentResponse;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.QueryRouteResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.TopicType;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The route of a topic, as this replica knows it. Thread-safe.
 *
 * <p>It lists the voting members, including those that are down: SDKs try the next address, and
 * would reconnect if the route changed with every restart. The name servers decide which machines
 * are dead, so that all brokers leave out the same ones.
 */
final class RouteHandler {

  private final ServerContext context;
  private final ReportedIdentity identity;
  private final TopicLookup topics;
  private final ConsumerGroupCreator consumerGroups;
  private final ResolveNames resolveNames;
  private final RepeatedRoutes repeated;

  RouteHandler(
      ServerContext context,
      ReportedIdentity identity,
      TopicLookup topics,
      ConsumerGroupCreator consumerGroups,
      ResolveNames resolveNames) {
    this.context = context;
    this.resolveNames = resolveNames;
    this.identity = identity;
    this.topics = topics;
    this.consumerGroups = consumerGroups;
    this.repeated = new RepeatedRoutes(() -> TimeUnit.NANOSECONDS.toMillis(context.now()));
    identity.stableAddress().ifPresent(context.port().hostNames()::keep);
  }

  void route(QueryRouteRequest request, StreamObserver<QueryRouteResponse> observer) {
    var caller =
        new UnaryCaller<>(
            observer, status -> QueryRouteResponse.newBuilder().setStatus(status).build());
    Caller from = Caller.current();
    Optional<Status> refusal =
        CallerChecks.clientId(from.clientId()).or(() -> ResourceChecks.topic(request.getTopic()));
    if (refusal.isPresent()) {
      caller.refuse(refusal.get());
      return;
    }
    topics.find(
        request.getTopic(),
        from,
        found ->
            caller.answer(
                QueryRouteResponse.newBuilder()
                    .setStatus(Statuses.OK)
                    .addAllMessageQueues(
                        RouteShaper.route(
                            request.getTopic(),
                            place(found.layout(), from, request.getEndpoints()),
                            from.sdk(),
                            repeated.next(from, request.getTopic().getName())))
                    .build()),
        caller::refuse);
  }

  void assignment(
      QueryAssignmentRequest request, StreamObserver<QueryAssignmentResponse> observer) {
    var caller =
        new UnaryCaller<>(
            observer, status -> QueryAssignmentResponse.newBuilder().setStatus(status).build());
    Caller from = Caller.current();
    Optional<Status> refusal =
        CallerChecks.consumer(from.clientId(), request.getTopic(), request.getGroup());
    if (refusal.isPresent()) {
      caller.refuse(refusal.get());
      return;
    }
    topics.find(
        request.getTopic(),
        from,
        found ->
            caller.answer(
                assignment(
                    request.getTopic(),
                    place(found.layout(), from, request.getEndpoints()),
                    found.group(request.getGroup()),
                    from.sdk())),
        caller::refuse);
  }

  private QueryAssignmentResponse assignment(
      Resource resource, RouteShaper.Place place, String group, Sdk sdk) {
    boolean fifo = consumerGroups.isFifo(group, place.layout().type() == TopicType.FIFO);
    return RouteShaper.assignment(resource, place, fifo, sdk).setStatus(Statuses.OK).build();
  }

  private RouteShaper.Place place(TopicLayout layout, Caller caller, Endpoints accessPoint) {
    var place =
        new RouteShaper.Place(
            layout, layout.groups().stream().map(name -> groupFor(caller, name)).toList());
    return resolveNames.apply(place, context.port().hostNames(), caller, accessPoint);
  }

  private RouteShaper.Group groupFor(Caller caller, String name) {
    if (caller.isOuter() && identity.outerAddress().isPresent()) {
      var outer = new HashMap<>(context.groups().outerAddresses());
      outer.put(identity.clientAddress(), identity.outerAddress().get().toString());
      return group(name).seenFromOutside(outer);
    }
    return identity
        .stableAddress()
        .map(address -> RouteShaper.Group.at(name, address))
        .orElseGet(() -> group(name));
  }

  private RouteShaper.Group group(String name) {
    BrokerGroups groups = context.groups();
    Optional<HostPort> leader =
        groups
            .context(name)
            .flatMap(group -> group.replica().leadership().leaderAddress())
            .map(HostPort::parse);
    List<HostPort> replicas = groups.membersForSdks(name);
    if (replicas.isEmpty()) {
      replicas =
          leader.isPresent() || !name.equals(context.group())
              ? leader.stream().toList()
              : List.of(HostPort.parse(identity.clientAddress()));
    }
    return new RouteShaper.Group(
        name,
        replicas,
        leader,
        // This replica does not know whether the others are serving.
        replicas.stream().filter(this::isThisOne).findFirst());
  }

  private boolean isThisOne(HostPort replica) {
    return replica.toString().equals(identity.clientAddress());
  }
}
