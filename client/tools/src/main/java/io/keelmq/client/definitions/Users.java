package io.keelmq.client.definitions;

import io.keelmq.client.Admin;
import io.keelmq.client.json.JsonLine;
import io.keelmq.common.Credentials;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.User;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The users of a file, without secrets. Those that are only in {@code users.file} are not among
 * them.
 */
record Users(Admin admin, AccessList access) implements Kind<User> {
  @Override
  public String word() {
    return "user";
  }

  @Override
  public List<User> present() {
    return access.getUsersList().stream().filter(user -> !user.getFromFile()).toList();
  }

  @Override
  public String name(User user) {
    return user.getName();
  }

  @Override
  public User blank(JsonLine line) {
    return User.newBuilder().setName(nameIn(line)).build();
  }

  @Override
  public User with(User base, JsonLine line) {
    User.Builder user = base.toBuilder();
    line.choice("type", "normal", "super")
        .ifPresent(type -> user.setSuperUser(type.equals("super")));
    line.choice("status", "enabled", "disabled")
        .ifPresent(status -> user.setDisabled(status.equals("disabled")));
    return user.build();
  }

  @Override
  public Map<String, Object> settings(User user) {
    var fields = new LinkedHashMap<String, Object>();
    fields.put("type", user.getSuperUser() ? "super" : "normal");
    fields.put("status", user.getDisabled() ? "disabled" : "enabled");
    return fields;
  }

  @Override
  public Optional<String> conflict(Optional<User> now, User wanted) {
    if (access.getUsersCount() == 0) {
      return Optional.of("this cluster has no users: set users.file and users.key.file first");
    }
    return access.getUsersList().stream()
            .anyMatch(user -> user.getFromFile() && name(user).equals(name(wanted)))
        ? Optional.of(
            "it is only in users.file: remove the line, or run `keelmq user import` first")
        : Optional.empty();
  }

  @Override
  public void store(Optional<User> now, User wanted) {
    var user =
        ChangeAccessRequest.AlterUser.newBuilder()
            .setName(wanted.getName())
            .setSuperUser(wanted.getSuperUser())
            .setDisabled(wanted.getDisabled());
    var change = ChangeAccessRequest.newBuilder();
    admin.changeAccess(now.isEmpty() ? change.setCreateUser(user) : change.setAlterUser(user));
  }

  static String nameIn(JsonLine line) {
    String name = line.text("user").orElse("");
    if (!Credentials.ACCESS_KEY.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "user \"%.64s\": expected 1 to 128 of the characters ! to ~, except comma and slash"
              .formatted(name));
    }
    return name;
  }
}
