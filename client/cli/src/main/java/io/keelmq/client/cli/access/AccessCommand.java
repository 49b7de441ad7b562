package io.keelmq.client.cli.access;

import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.common.Json;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.Code;
import io.keelmq.v1.User;

/** A command that reads or changes users and quotas. */
abstract class AccessCommand extends CliCommand {

  static ChangeAccessRequest.Builder change() {
    return ChangeAccessRequest.newBuilder();
  }

  /** Makes one change, and prints its result. */
  final void apply(ChangeAccessRequest.Builder change, Json result, String text) {
    admin().changeAccess(change);
    printResult(result, text);
  }

  static User find(AccessList list, String name) {
    return list.getUsersList().stream()
        .filter(user -> user.getName().equals(name))
        .findAny()
        .orElseThrow(() -> new RequestRejected(Code.ACCESS_NOT_FOUND, "there is no user " + name));
  }
}
