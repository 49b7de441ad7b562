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
import io.keelmq.remoting.ResponseCode;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.server.Metrics;
import io.keelmq.server.tls.Identity;
import io.keelmq.v1.ClientRefusal.Cause;
import io.prometheus.metrics.core.metrics.Counter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The one check of all Remoting requests to a broker or name server, by {@link FrameRules}. The
 * handlers call other brokers as this server, so a request is checked and charged once.
 * Thread-safe.
 */
final class FrameGuard implements FrameService {

  /** The label of every number that a client makes up, so that the labels are bounded. */
  private static final String OTHER = "other";

  private static final Map<Integer, String> RESULTS =
      Stream.of(ResponseCode.values())
          .collect(
              Collectors.toUnmodifiableMap(
                  ResponseCode::number, code -> code.name().toLowerCase(Locale.ROOT)));

  /**
   * What the requests of one connection share.
   *
   * @param isProven whether one of them had valid credentials
   */
  record Session(
      RequestOrder order,
      CallQuotas.Client client,
      Optional<Identity> certificate,
      AtomicBoolean isProven) {}

  final EdgeSecurity security;
  final Authentication authentication;
  private final Namespaces namespaces;
  final FrameRules rules;
  private final Handlers handlers;
  private final Counter requests;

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
    this.requests =
        metrics.counter(
            "keelmq_remoting_requests_total",
            "Requests of RocketMQ's Remoting protocol, by request code and result.",
            "code",
            "result");
  }

  @Override
  public CompletionStage<Answer> serve(Connection connection, Frame request) {
    Optional<RequestCode> code = RequestCode.of(request.code());
    Optional<Handler> handler = code.flatMap(handlers::of);
    if (handler.isPresent()) {
      return new GuardedRequest(this, code.orElseThrow(), handler.get(), request, connection)
          .start();
    }
    String label = code.isEmpty() ? OTHER : Integer.toString(request.code());
    return CompletableFuture.completedFuture(counted(label, unsupported(connection, request)));
  }

  Answer counted(String codeLabel, Answer answer) {
    requests.labelValues(codeLabel, result(answer)).inc();
    return answer;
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
                new AtomicBoolean()));
  }

  static String result(Answer answer) {
    return answer.code() == Answer.SILENCE.code()
        ? "unanswered"
        : RESULTS.getOrDefault(answer.code(), OTHER);
  }
}
