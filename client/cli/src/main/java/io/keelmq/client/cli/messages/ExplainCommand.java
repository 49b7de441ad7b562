package io.keelmq.client.cli.messages;

import io.keelmq.client.Inspector;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.cli.cluster.DoctorCommand;
import io.keelmq.client.doctor.Examination;
import io.keelmq.client.doctor.Finding;
import io.keelmq.common.DeadLetterReasons;
import io.keelmq.common.Json;
import io.keelmq.v1.Activity;
import io.keelmq.v1.Code;
import io.keelmq.v1.Explanation;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.MessageEvent;
import io.keelmq.v1.TopicActivity;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq message explain}. */
@Command(
    name = "explain",
    description = "Shows the history of a message, and why it is not delivered.")
final class ExplainCommand extends CliCommand {
  @Parameters(paramLabel = "ID", description = "its message id")
  String id;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      converter = Converters.TopicName.class,
      description = "default: search all topics")
  Optional<String> topic = Optional.empty();

  @Override
  protected void run() {
    if (id.isEmpty()) {
      throw CliError.usage("the message id is empty");
    }
    Inspector inspector = inspector();
    Optional<FoundMessage> found =
        topic.isPresent() ? find(inspector, topic.get()) : findAnywhere(inspector);
    FoundMessage message =
        found.orElseThrow(
            () ->
                new CliError(
                    ExitCodes.NOT_FOUND,
                    "MESSAGE_NOT_FOUND",
                    "no retained message has the id "
                        + id
                        + ": it was never stored, was rolled back or recalled, or has expired; `keelmq doctor` shows why sends fail"));
    Explanation explanation = inspector.explain(message);
    List<Finding> findings =
        Examination.once(topology().probe(console().clock())).about(message.getTopic());
    if (json()) {
      out().line(toJson(message, explanation, findings));
    } else {
      print(message, explanation, findings);
    }
  }

  /** A dead letter has the id of its original, which has the history. */
  private Optional<FoundMessage> findAnywhere(Inspector inspector) {
    Activity activity = inspector.activity(false);
    Optional<FoundMessage> found =
        activity.getTopicsList().stream()
            .sorted(
                Comparator.comparing(
                    each -> each.getMessages() + each.getDelayed() + each.getHalf() == 0))
            .map(TopicActivity::getTopic)
            .sorted(Comparator.comparing(name -> name.startsWith("%DLQ%")))
            .map(name -> find(inspector, name))
            .flatMap(Optional::stream)
            .findFirst();
    if (found.isEmpty() && activity.getUnreachableGroupsCount() > 0) {
      throw new Unavailable(
          Code.NO_LEADER,
          "the message may be in a broker group that does not answer: "
              + activity.getUnreachableGroupsList());
    }
    return found;
  }

  /** Pending messages first: one that gets its offset meanwhile is found afterwards. */
  private Optional<FoundMessage> find(Inspector inspector, String name) {
    var request =
        FindMessagesRequest.newBuilder()
            .setTopic(name)
            .setMessageId(id)
            .setMax(1)
            .setMaxBodyBytes(0);
    return Stream.of(true, false)
        .flatMap(
            pending ->
                inspector
                    .findAll(
                        request.setPending(pending).build(), soFar -> !console().stop().requested())
                    .getMessagesList()
                    .stream())
        .findFirst();
  }

  private void print(FoundMessage message, Explanation explanation, List<Finding> findings) {
    out()
        .line(
            "%s: topic %s, queue %d, %s"
                .formatted(
                    Table.printable(id),
                    message.getTopic(),
                    message.getQueue(),
                    message.hasPending() ? "pending" : "offset " + message.getOffset()));
    out().line("");
    var events = new Table("TIME", "EVENT", "GROUP", "ATTEMPT", "CLIENT_OR_FILTER");
    for (MessageEvent event : explanation.getEventsList()) {
      events.row(
          time(event),
          lower(event.getKind()) + reason(event).map(word -> " (" + word + ")").orElse(""),
          event.getConsumerGroup(),
          event.getAttempt() == 0 ? "" : event.getAttempt(),
          event.getClientId() + event.getFilters());
    }
    events.print(out());
    out().line("");
    explanation
        .getStandingsList()
        .forEach(
            each -> out().line(Table.printable(each.getConsumerGroup() + ": " + each.getReason())));
    explanation.getNotesList().forEach(note -> out().line(Table.printable(note)));
    DoctorCommand.lines(findings, true).forEach(out()::line);
  }

  private Json toJson(FoundMessage message, Explanation explanation, List<Finding> findings) {
    return new Json()
        .put("message_id", id)
        .put("topic", message.getTopic())
        .put("queue", message.getQueue())
        .put("offset", message.getOffset())
        .putObjects("events", explanation.getEventsList(), ExplainCommand::toJson)
        .putObjects(
            "groups",
            explanation.getStandingsList(),
            each ->
                new Json()
                    .put("consumer_group", each.getConsumerGroup())
                    .put("state", lower(each.getState()))
                    .put("reason", each.getReason()))
        .putTexts("notes", explanation.getNotesList())
        .putObjects("findings", findings, finding -> DoctorCommand.json(finding));
  }

  private static Json toJson(MessageEvent event) {
    return new Json()
        .put("time", time(event))
        .put("event", lower(event.getKind()))
        .put("consumer_group", event.getConsumerGroup())
        .put("client_id", event.getClientId())
        .put("attempt", event.getAttempt())
        .put("filters", event.getFilters())
        .put("reason", reason(event).orElse(""));
  }

  private static Optional<String> reason(MessageEvent event) {
    return event.getKind() == MessageEvent.Kind.DEAD_LETTERED
        ? Optional.of(DeadLetterReasons.word(event.getReason()))
        : Optional.empty();
  }

  private static String time(MessageEvent event) {
    return MessageWriter.time(event.getTimeMillis());
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
