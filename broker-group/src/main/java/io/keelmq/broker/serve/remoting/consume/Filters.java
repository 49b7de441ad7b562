package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.read.MessageFilter;
import io.keelmq.broker.serve.read.ReadStarts;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The filters that consumers send. Stateless. */
public final class Filters {

  static final FilterText ALL = new FilterText(FilterText.Kind.TAG, "*");

  private Filters() {}

  /**
   * @param expressionType RocketMQ's word; absent in the requests of old clients
   */
  public static FilterText.Kind kind(Optional<String> expressionType) {
    return switch (expressionType.orElse("TAG")) {
      case "TAG" -> FilterText.Kind.TAG;
      case "SQL92" -> FilterText.Kind.SQL;
      default ->
          throw new RemotingException(
              ResponseCode.BAD_FILTER,
              "filter type %.64s: expected TAG or SQL92".formatted(expressionType.orElseThrow()));
    };
  }

  /** A consumer asks this when it starts, and fails with the remark. */
  static CompletionStage<Answer> check(Request request) {
    RemotingJson subscription = RemotingJson.parse(request.body()).object("subscriptionData");
    try {
      MessageFilter.of(
          new FilterText(
              kind(subscription.findText("expressionType")),
              subscription.findText("subString").orElse("")));
    } catch (ReadStarts.InvalidRequest invalid) {
      throw RemotingErrors.of(invalid.why());
    }
    return CompletableFuture.completedFuture(Answer.OK);
  }
}
