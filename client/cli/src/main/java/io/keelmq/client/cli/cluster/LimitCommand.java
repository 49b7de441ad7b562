package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Table;
import io.keelmq.client.doctor.ReportedLimit;
import io.keelmq.common.Json;
import io.keelmq.v1.Code;
import io.keelmq.v1.LimitUse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code keelmq limit}: the capacity of the cluster. */
@Command(
    name = "limit",
    description = "Lists and sets how many topics, groups and pending messages fit.",
    subcommands = {LimitCommand.ListAll.class, LimitCommand.Put.class})
public final class LimitCommand extends ParentCommand {

  @Command(name = "list", description = "Lists the limits with their use.")
  static final class ListAll extends CliCommand {
    @Override
    protected void run() {
      ClusterStatus status = admin().clusterStatus();
      List<ReportedLimit> limits = ReportedLimit.of(status);
      print(limits);
      List<String> silent =
          status.groups().stream()
              .map(group -> group.route().getBrokerGroup())
              .filter(group -> limits.stream().noneMatch(limit -> limit.scope().equals(group)))
              .toList();
      if (limits.isEmpty() || !silent.isEmpty()) {
        throw new Unavailable(
            Code.NO_LEADER,
            "no leader reports the limits of "
                + (silent.isEmpty() ? "any broker group" : String.join(", ", silent)));
      }
    }

    private void print(List<ReportedLimit> limits) {
      var table = new Table("SCOPE", "NAME", "LIMIT", "USED", "PERCENT", "TOPIC");
      for (ReportedLimit limit : limits) {
        LimitUse use = limit.use();
        table
            .row(
                limit.scope(),
                use.getName(),
                use.getLimit(),
                use.getUsed(),
                limit.percent(),
                use.getTopic())
            .orJson(
                new Json()
                    .put("scope", limit.scope())
                    .put("name", use.getName())
                    .put("limit", use.getLimit())
                    .put("used", use.getUsed())
                    .put("topic", use.getTopic()));
      }
      printRows(table);
    }
  }

  @Command(name = "set", description = "Sets a limit for all broker groups. It deletes nothing.")
  static final class Put extends CliCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "as in `keelmq limit list`")
    String name;

    @Parameters(index = "1", paramLabel = "N", description = "the new value")
    long value;

    @Override
    protected void run() {
      admin().setLimit(name, value);
      printResult(
          new Json().put("name", name).put("limit", value),
          "set the limit " + name + " to " + value);
    }
  }
}
