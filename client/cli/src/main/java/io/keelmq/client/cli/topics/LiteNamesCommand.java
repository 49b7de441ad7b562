package io.keelmq.client.cli.topics;

import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Limits;
import io.keelmq.client.cli.base.MessageWriter;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.v1.ListLiteNamesRequest;
import io.keelmq.v1.ListLiteNamesResponse;
import io.keelmq.v1.LiteName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq topic names}. */
@Command(
    name = "names",
    description = "Lists the lite topics in a topic, and the lag of a consumer group in each.")
final class LiteNamesCommand extends CliCommand {
  private static final int PAGE = 1_000;
  private static final int MAX_NAMES = 100_000;

  @Parameters(paramLabel = "NAME", converter = Converters.TopicName.class)
  String topic;

  @Option(names = "--prefix", paramLabel = "TEXT", description = "only names that begin with it")
  String prefix = "";

  @Option(names = "--after", paramLabel = "TEXT", description = "only names after this one")
  String after = "";

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "add the lag and the subscribers of this consumer group")
  String group = "";

  @Option(
      names = "--client",
      paramLabel = "ID",
      description = "with --group: the subscriptions of this client, also those without messages")
  String client = "";

  @Option(names = "--max", paramLabel = "N", description = "1 to 100000; default 100")
  int max = 100;

  @Override
  protected void run() {
    Limits.check("--max", max, 1, MAX_NAMES);
    if (group.isEmpty() && !client.isEmpty()) {
      throw CliError.usage("--client needs --group");
    }
    var request =
        ListLiteNamesRequest.newBuilder()
            .setTopic(topic)
            .setPrefix(prefix)
            .setAfter(after)
            .setConsumerGroup(group)
            .setClientId(client);
    var names = new ArrayList<LiteName>();
    do {
      ListLiteNamesResponse page =
          admin().liteNames(request.setMax(Math.min(PAGE, max - names.size())).build());
      names.addAll(page.getNamesList());
      request.setAfter(page.getNextAfter());
    } while (!request.getAfter().isEmpty() && names.size() < max);
    if (json()) {
      names.forEach(name -> out().line(toJson(name)));
    } else {
      table(names).print(out());
    }
    if (!request.getAfter().isEmpty()) {
      note("more names follow: add --after=" + request.getAfter());
    }
  }

  private Table table(List<LiteName> names) {
    if (group.isEmpty()) {
      var table = new Table("NAME", "FIRST", "END", "LAST_SEND");
      names.forEach(name ->
          table.row(
              name.getName(),
              name.getFirstOffset(),
              name.getEndOffset(),
              lastSend(name).orElse("-")));
      return table;
    }
    var table = new Table("NAME", "COMMITTED", "END", "LAG", "SUBSCRIBERS", "LEASED_TO");
    names.forEach(name ->
        table.row(
            name.getName(),
            name.getCommittedOffset(),
            name.getEndOffset(),
            name.getLag(),
            name.getSubscriberCount(),
            name.getLeasedTo().isEmpty() ? "-" : name.getLeasedTo()));
    return table;
  }

  private Json toJson(LiteName name) {
    var json =
        new Json()
            .put("topic", topic)
            .put("name", name.getName())
            .put("first_offset", name.getFirstOffset())
            .put("end_offset", name.getEndOffset());
    json.put("last_send_time", lastSend(name));
    return group.isEmpty()
        ? json
        : json.put("committed_offset", name.getCommittedOffset())
            .put("lag", name.getLag())
            .put("leased_to", name.getLeasedTo())
            .put("subscriber_count", name.getSubscriberCount())
            .putTexts("subscribers", name.getSubscribersList());
  }

  private static Optional<String> lastSend(LiteName name) {
    return name.getLastSendMillis() == 0
        ? Optional.empty()
        : Optional.of(MessageWriter.time(name.getLastSendMillis()));
  }
}
