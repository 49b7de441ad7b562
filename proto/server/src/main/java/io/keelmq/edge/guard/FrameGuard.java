package io.keelmq.edge.guard;

import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.FrameService;
import io.keelmq.remoting.Handler;
import io.keelmq.remoting.Handlers;
import io.keelmq.remoting.OtherCodes;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RequestCode;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.server.Metrics;
import io.keelmq.server.tls.Identity;
import io.keelmq.v1.ClientRefusal.Cause;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The one check of all Remoting requests to a broker or name server, by {@link FrameRules}. The
 * handlers call other brokers as this server, so a request is checked and charged once.
 * Thread-safe.
 */
final class FrameGuard implements FrameService {

  /**
   * What the requests of one connection share.
   *
   * @param isProven whether one of them had valid credentials
   * @param freePermits for requests that have neither a user nor quotas; owned by the loop
   */
  record Session(
      RequestOrder order,
      CallQuotas.Client client,
      Optional<Identity> certificate,
      AtomicBoolean isProven,
      Map<RequestCode, FramePermit> freePermits) {}

  final EdgeSecurity security;
  final Authentication authentication;
  private final Namespaces namespaces;
  final FrameRules rules;
  private final Handlers handlers;
  final RequestCounts counts;

  FrameGuard(
      EdgeSecurity security,
      Handlers handlers,
      Namespaces namespaces,
      FrameRules rules,
      Metrics metrics) {
    this.security = security;
    this.authentication = new Authentication(security);
    this.namespaces = namespaces;
    this.rules = rules;
    this.handlers = handlers;
    this.counts = new RequestCounts(metrics);
  }

  @Override
  public CompletionStage<Answer> serve(Connection connection, Frame request) {
    Optional<RequestCode> code = RequestCode.of(request.code());
    Optional<Handler> handler = code.flatMap(handlers::of);
    if (handler.isPresent()) {
      return new GuardedRequest(this, code.orElseThrow(), handler.get(), request, connection)
          .start();
    }
    Answer answer = unsupported(connection, request);
    code.ifPresentOrElse(known -> counts.add(known, answer), () -> counts.addUnknown(answer));
    return CompletableFuture.completedFuture(answer);
  }

  @Override
  public boolean trusts(Connection connection) {
    return security.accounts().file().isEmpty() || sessionOf(connection).isProven().get();
  }

  @Override
  public void unread(Connection connection, RemotingException why) {
    new FrameRefusals(this, connection, "", "")
        .add(Cause.REQUEST_REFUSED, "", "", why.getMessage());
  }

  private Answer unsupported(Connection connection, Frame request) {
    Answer answer = OtherCodes.answer(request.code());
    new FrameRefusals(this, connection, request.language(), "")
        .add(Cause.NOT_SUPPORTED, "", "", answer.remark());
    return answer;
  }

  NameScope scopeOf(Frame request) {
    return namespaces.remotingScope(request.fields().getOrDefault("ns", ""));
  }

  Session sessionOf(Connection connection) {
    return connection.attachment(
        Session.class,
        () ->
            new Session(
                new RequestOrder(),
                new CallQuotas.Client(connection, connection.closed()::thenRun),
                connection.tls().flatMap(security.certificates()::peer),
                new AtomicBoolean(),
                new EnumMap<>(RequestCode.class)));
  }
}
