package io.keelmq.edge.guard;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Status;
import io.keelmq.access.AuditLog;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.rocketmq.v2.Code;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Writes one line for a change: when it is answered, or when its caller leaves first. The answer
 * waits for the line, see {@link AuditLog#change}. Thread-safe.
 */
final class AuditedCall {

  private static final Set<String> LEFT_OUT =
      Set.of("origin", "baseline", "secret", "message", "body", "user_properties");
  private static final int MAX_REQUEST_BYTES = 128 << 10;

  private final AuditLog log;
  private final Principal caller;
  private final String call;
  private final String request;

  /** Guarded by this. */
  private Optional<CompletableFuture<Void>> written = Optional.empty();

  /**
   * @param request without secrets and message bodies
   */
  AuditedCall(AuditLog log, Principal caller, String call, String request) {
    this.log = log;
    this.caller = caller;
    this.call = call;
    this.request = request;
  }

  static AuditedCall of(AuditLog log, Principal caller, Request request) {
    var shown = new TreeMap<>(request.frame().fields());
    shown.keySet().removeAll(FrameSignature.FIELDS);
    // Only these changes have their settings in their bodies.
    String body =
        (request.code() == RequestCode.PUT_GROUP || request.code() == RequestCode.SET_CONSUME_MODE)
                && request.body().size() <= MAX_REQUEST_BYTES
            ? " " + request.body().toStringUtf8()
            : "";
    return new AuditedCall(log, caller, FrameRules.nameOf(request.code()), shown + body);
  }

  /**
   * @param group the broker group that the call names
   */
  static AuditedCall of(
      AuditLog log,
      Principal caller,
      String call,
      Optional<String> group,
      Message request,
      Needs needs) {
    Message.Builder shown =
        request.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
    request.getAllFields().keySet().stream()
        .filter(field -> LEFT_OUT.contains(field.getName()))
        .forEach(shown::clearField);
    String text =
        shown.build().getSerializedSize() > MAX_REQUEST_BYTES
            ? "a large request that needs " + needs.rights
            : oneLine(TextFormat.printer().printToString(shown));
    return new AuditedCall(
        log,
        caller,
        call,
        (text + group.map(name -> " in broker group " + name).orElse("")).strip());
  }

  /** Protobuf 3 has no printer for single lines. It escapes the line breaks inside of values. */
  private static String oneLine(String fields) {
    return fields.lines().map(String::strip).collect(Collectors.joining(" "));
  }

  /** RocketMQ's services have their errors in the response. */
  void answered(Message response) {
    FieldDescriptor field = response.getDescriptorForType().findFieldByName("status");
    if (field != null
        && response.getField(field) instanceof io.keelmq.rocketmq.v2.Status status
        && status.getCode() != Code.OK) {
      end(status.getCode() + ": " + status.getMessage());
    }
  }

  CompletableFuture<Void> answered(Answer answer) {
    return end(
        answer.is(ResponseCode.SUCCESS)
            ? "OK"
            : RequestCounts.label(answer).toUpperCase(Locale.ROOT) + ": " + answer.remark());
  }

  CompletableFuture<Void> closed(Status status) {
    return end(
        status.isOk() ? "OK" : Objects.toString(status.getDescription(), status.getCode().name()));
  }

  /** Only the first result is written. */
  synchronized CompletableFuture<Void> end(String result) {
    if (written.isEmpty()) {
      written = Optional.of(log.change(caller.name(), caller.from(), call, request, result));
    }
    return written.get();
  }
}
