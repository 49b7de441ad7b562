package io.keelmq.broker.serve.access;

import com.google.protobuf.ByteString;
import io.keelmq.access.Need;
import io.keelmq.access.QuotaKind;
import io.keelmq.access.Quotas;
import io.keelmq.access.Rights;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.common.Credentials;
import io.keelmq.edge.guard.Accounts;
import io.keelmq.v1.AccessList;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.ChangeAccessRequest;
import io.keelmq.v1.ChangeAccessRequest.AlterUser;
import io.keelmq.v1.ChangeAccessRequest.Rules;
import io.keelmq.v1.Code;
import io.keelmq.v1.Quota;
import io.keelmq.v1.User;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.PutAccess;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks one change of users or quotas against the state, and finds its command. Used once, by one
 * thread.
 */
final class AccessPlan {

  /** The change is not valid, or not in this state. */
  static final class InvalidRequest extends Exception {
    private static final long serialVersionUID = 1L;

    final Code code;

    InvalidRequest(Code code, String message) {
      super(message, null, false, false);
      this.code = code;
    }
  }

  private static final int MAX_SECRETS = 2;
  private static final Pattern SUBJECT =
      Pattern.compile(
          "(?i)(?:(topic|group):([%|\\w-]{1,300})|user:(" + Credentials.ACCESS_KEY + "))");
  private static final Set<QuotaKind> OF_GROUPS =
      Set.of(QuotaKind.RECEIVE_BYTES, QuotaKind.RECEIVE_MESSAGES, QuotaKind.CONNECTIONS);

  private final Accounts accounts;
  private final StateView state;
  private final long version;

  AccessPlan(Accounts accounts, StateView state) {
    this.accounts = accounts;
    this.state = state;
    // Before any row, so that the command is void if a row that it depends on changes.
    this.version = state.accessVersion();
  }

  /** Empty if there is nothing to change. */
  Optional<LogCommand> command(ChangeAccessRequest request) throws InvalidRequest {
    try {
      return switch (request.getChangeCase()) {
        case CREATE_USER -> create(request.getCreateUser(), request.getSecret());
        case ALTER_USER ->
            put(altered(existing(request.getAlterUser().getName()), request.getAlterUser()));
        case DELETE_USER -> delete(existing(request.getDeleteUser()).getName());
        case ADD_SECRET -> addSecret(existing(request.getAddSecret()), request.getSecret());
        case DROP_OLD_SECRET -> dropOldSecret(existing(request.getDropOldSecret()));
        case REKEY_USER -> rekey(existing(request.getRekeyUser()));
        case PUT_RULES -> putRules(request.getPutRules());
        case DELETE_RULES -> deleteRules(request.getDeleteRules());
        case PUT_QUOTA -> putQuota(request.getPutQuota());
        case DELETE_QUOTA -> deleteQuota(subject(request.getDeleteQuota()));
        case CHANGE_NOT_SET -> throw new IllegalArgumentException("expected a change, found none");
      };
    } catch (IllegalArgumentException e) {
      throw new InvalidRequest(Code.INVALID_ARGUMENT, e.getMessage());
    }
  }

  private Optional<LogCommand> create(AlterUser wanted, String secret) throws InvalidRequest {
    Optional<User> known = find(wanted.getName());
    if (known.isEmpty()) {
      User.Builder user = altered(User.newBuilder().setName(wanted.getName()), wanted);
      return secret.isEmpty() ? put(user) : addSecret(user, secret);
    }
    boolean sameSecret =
        secret.isEmpty()
            ? known.get().getEncryptedSecretsCount() == 0
            : accounts.secrets(known.get()).contains(secret);
    if (!sameSecret || known.get().getSuperUser() != wanted.getSuperUser()) {
      throw conflict("user %s exists with another secret or type".formatted(wanted.getName()));
    }
    return Optional.empty();
  }

  private User.Builder altered(User.Builder user, AlterUser change) {
    if (change.hasSuperUser()) {
      user.setSuperUser(change.getSuperUser());
    }
    if (change.hasDisabled() && change.getDisabled() != user.getDisabled()) {
      // A session of the console lasts only while its secret keeps its stored form. So it also ends
      // on a broker that never sees the user disabled.
      encryptAgain(user.setDisabled(change.getDisabled()));
    }
    return user;
  }

  /** A secret that no key of this broker decrypts stays as it is. */
  private User.Builder encryptAgain(User.Builder user) {
    for (int i = 0; i < user.getEncryptedSecretsCount(); i++) {
      Optional<String> secret =
          accounts.keys().decrypt(user.getName(), user.getEncryptedSecrets(i));
      if (secret.isPresent()) {
        user.setEncryptedSecrets(i, accounts.keys().encrypt(user.getName(), secret.get()));
      }
    }
    return user;
  }

  private Optional<LogCommand> delete(String name) throws InvalidRequest {
    if (accounts.file().accessKeys().contains(name)) {
      throw conflict(
          "user %s is still in users.file, and would be a super user again: disable it, or remove its line and restart the servers"
              .formatted(name));
    }
    return row(StoredAccess.userRow(name), AccessList.newBuilder());
  }

  private Optional<LogCommand> addSecret(User.Builder user, String secret) throws InvalidRequest {
    if (!Credentials.isSecret(secret)) {
      throw new IllegalArgumentException("secret: expected " + Credentials.SECRET_RULE);
    }
    if (accounts.secrets(user.build()).contains(secret)) {
      return Optional.empty();
    }
    if (user.getEncryptedSecretsCount() == MAX_SECRETS) {
      throw conflict("user %s has two secrets: drop the old one first".formatted(user.getName()));
    }
    return put(user.addEncryptedSecrets(accounts.keys().encrypt(user.getName(), secret)));
  }

  private Optional<LogCommand> dropOldSecret(User.Builder user) {
    if (user.getEncryptedSecretsCount() < MAX_SECRETS) {
      return Optional.empty();
    }
    ByteString newer = user.getEncryptedSecrets(1);
    return put(user.clearEncryptedSecrets().addEncryptedSecrets(newer));
  }

  private Optional<LogCommand> rekey(User.Builder user) throws InvalidRequest {
    if (accounts.secrets(user.build()).size() < user.getEncryptedSecretsCount()) {
      throw conflict(
          "no key in the leader's users.key.file decrypts a secret of " + user.getName());
    }
    return put(encryptAgain(user));
  }

  private Optional<LogCommand> putRules(Rules change) throws InvalidRequest {
    User.Builder user = existing(change.getUser());
    Map<String, AccessRule> rules = rulesOf(user);
    for (AccessRule given : change.getRulesList()) {
      AccessRule rule = Rights.checked(given);
      rules.put(rule.getResource(), rule);
      if (rules.size() > Rights.MAX_RULES) {
        throw new IllegalArgumentException(
            "a user has at most " + Rights.MAX_RULES + " rules: use prefixes such as Topic:shop-*");
      }
    }
    return put(user.clearRules().addAllRules(rules.values()));
  }

  private Optional<LogCommand> deleteRules(Rules change) throws InvalidRequest {
    User.Builder user = existing(change.getUser());
    Map<String, AccessRule> rules = rulesOf(user);
    for (AccessRule given : change.getRulesList()) {
      String resource = Rights.resource(given.getResource());
      if (rules.remove(resource) == null) {
        throw new InvalidRequest(
            Code.ACCESS_NOT_FOUND,
            "user %s has no rule for %s".formatted(user.getName(), resource));
      }
    }
    return put(user.clearRules().addAllRules(rules.values()));
  }

  private static Map<String, AccessRule> rulesOf(User.Builder user) {
    var rules = new TreeMap<String, AccessRule>();
    user.getRulesList().forEach(rule -> rules.put(rule.getResource(), rule));
    return rules;
  }

  private User.Builder existing(String name) throws InvalidRequest {
    Optional<User> user = find(name);
    if (user.isEmpty() && accounts.file().accessKeys().contains(name)) {
      throw conflict(
          "user %s is only in users.file: run `keelmq user import` first".formatted(name));
    }
    return user
        .orElseThrow(() -> new InvalidRequest(Code.ACCESS_NOT_FOUND, "there is no user " + name))
        .toBuilder();
  }

  private Optional<User> find(String name) throws InvalidRequest {
    if (!Credentials.ACCESS_KEY.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "user \"%.130s\": expected 1 to 128 of the characters ! to ~, except comma and slash"
              .formatted(name));
    }
    if (accounts.keys().isEmpty()) {
      throw conflict(
          "users in the catalogue need users.file and users.key.file on all brokers and name servers");
    }
    if (accounts.file().accessKeys().indexOf(name) == 0) {
      throw conflict(
          "user %s is the cluster's own, from the first line of users.file, and cannot be changed here"
              .formatted(name));
    }
    return StoredAccess.user(state, name);
  }

  private Optional<LogCommand> put(User.Builder user) {
    return row(StoredAccess.userRow(user.getName()), AccessList.newBuilder().addUsers(user));
  }

  private Optional<LogCommand> putQuota(Quota change) {
    String subject = subject(change.getSubject());
    Quota merged =
        StoredAccess.quota(state, subject).orElse(Quota.getDefaultInstance()).toBuilder()
            .mergeFrom(change)
            .build();
    Quota.Builder quota = Quota.newBuilder();
    for (QuotaKind kind : QuotaKind.values()) {
      long limit = kind.of(merged);
      if (limit < 0) {
        throw new IllegalArgumentException(
            "%s=%d: expected 0 or more".formatted(kind.fieldName(), limit));
      }
      if (limit > 0 && subject.startsWith(Need.GROUP) && !OF_GROUPS.contains(kind)) {
        throw new IllegalArgumentException(
            kind.fieldName() + " is for users and topics: a consumer group only receives");
      }
      if (limit > 0) {
        kind.set(quota, limit);
      }
    }
    AccessList.Builder value = AccessList.newBuilder();
    return row(
        StoredAccess.quotaRow(subject),
        quota.getAllFields().isEmpty() ? value : value.addQuotas(quota.setSubject(subject)));
  }

  private Optional<LogCommand> deleteQuota(String subject) throws InvalidRequest {
    if (StoredAccess.quota(state, subject).isEmpty()) {
      throw new InvalidRequest(Code.ACCESS_NOT_FOUND, subject + " has no quota");
    }
    return row(StoredAccess.quotaRow(subject), AccessList.newBuilder());
  }

  private static String subject(String text) {
    Matcher parts = SUBJECT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "subject \"%.64s\": expected User:NAME, Topic:NAME or Group:NAME".formatted(text));
    }
    return parts.group(1) == null ? Quotas.USER + parts.group(3) : Rights.resource(text);
  }

  private Optional<LogCommand> row(String name, AccessList.Builder value) {
    return Optional.of(
        Commands.of(
            PutAccess.newBuilder()
                .setReadVersion(version)
                .setName(name)
                .setValue(value.build().toByteString())));
  }

  private static InvalidRequest conflict(String message) {
    return new InvalidRequest(Code.PRECONDITION_FAILED, message);
  }
}
