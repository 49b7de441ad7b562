package io.keelmq.client.cli.access;

import io.keelmq.client.Admin;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.User;
import java.util.List;
import java.util.function.ToIntFunction;

/** A command that reads or changes users and quotas. */
abstract class AccessCommand extends CliCommand {

  static ChangeAccessRequest.Builder change() {
    return ChangeAccessRequest.newBuilder();
  }

  /** Makes one change, and prints its result. */
  final Integer apply(ChangeAccessRequest.Builder change, Json result, String text) {
    return withAdmin(
        admin -> {
          admin.changeAccess(change);
          return printResult(result, text);
        });
  }

  /** For what works, but probably not as the operator means it. */
  final void warn(String text) {
    console().err().println("keelmq: warning: " + text);
  }

  final Integer withAdmin(ToIntFunction<Admin> work) {
    return withCluster(cluster -> work.applyAsInt(cluster.admin()));
  }

  /** Prints objects as lines of JSON, or else the table. */
  final int print(List<Json> objects, Table table) {
    if (json()) {
      objects.forEach(object -> out().line(object.toString()));
    } else {
      table.print(out());
    }
    return ExitCodes.OK;
  }

  static User find(AccessList list, String name) {
    return list.getUsersList().stream()
        .filter(user -> user.getName().equals(name))
        .findAny()
        .orElseThrow(() -> new RequestRejected(Code.ACCESS_NOT_FOUND, "there is no user " + name));
  }
}
