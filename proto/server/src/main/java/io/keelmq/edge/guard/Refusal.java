package io.keelmq.edge.guard;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.keelmq.access.AuditLog;
import io.keelmq.common.CallSignature;
import io.keelmq.common.StatusDetails;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.v1.Code;
import io.keelmq.v1.ErrorDetail;
import java.net.InetAddress;
import java.util.Optional;

/** Why a call or request does not reach its service. */
final class Refusal extends Exception {

  private static final long serialVersionUID = 1L;

  enum Kind {
    UNAUTHENTICATED(
        Code.INVALID_ARGUMENT, io.keelmq.rocketmq.v2.Code.UNAUTHORIZED, ResponseCode.NO_PERMISSION),
    FORBIDDEN(Code.FORBIDDEN, io.keelmq.rocketmq.v2.Code.FORBIDDEN, ResponseCode.NO_PERMISSION),
    QUOTA(Code.TOO_MANY_REQUESTS, io.keelmq.rocketmq.v2.Code.TOO_MANY_REQUESTS, ResponseCode.BUSY),
    /** The client should call again. */
    AGAIN(Code.WARMING_UP, io.keelmq.rocketmq.v2.Code.HA_NOT_AVAILABLE, ResponseCode.NOT_AVAILABLE);

    private final Code code;
    private final io.keelmq.rocketmq.v2.Code sdkCode;
    private final ResponseCode remotingCode;

    Kind(Code code, io.keelmq.rocketmq.v2.Code sdkCode, ResponseCode remotingCode) {
      this.code = code;
      this.sdkCode = sdkCode;
      this.remotingCode = remotingCode;
    }
  }

  final Kind kind;

  Refusal(Kind kind, String reason) {
    super(reason, null, false, false);
    this.kind = kind;
  }

  /** Records wrong credentials and missing rights. */
  void audit(AuditLog log, String user, InetAddress from, String call) {
    if (kind == Kind.UNAUTHENTICATED || kind == Kind.FORBIDDEN) {
      log.refusal(user, from, call, kind + ": " + getMessage());
    }
  }

  RemotingException toRemoting() {
    return new RemotingException(kind.remotingCode, getMessage());
  }

  ErrorDetail detail() {
    return ErrorDetail.newBuilder().setCode(kind.code).setMessage(getMessage()).build();
  }

  /** SDKs read a code from a response. Empty for other clients. */
  <R> Optional<R> response(MethodDescriptor<?, R> method) {
    return AccessRules.isOfSdk(method)
        ? SdkRefusal.response(method.getResponseMarshaller(), kind.sdkCode, getMessage())
        : Optional.empty();
  }

  /** Ends a call with this reason. */
  <R> void end(ServerCall<?, R> call, boolean headersAreSent) {
    Optional<R> response = response(call.getMethodDescriptor());
    if (response.isPresent()) {
      if (!headersAreSent) {
        call.sendHeaders(new Metadata());
      }
      call.sendMessage(response.get());
      // An SDK that waits for its settings reads the reason from the end of its telemetry stream.
      if (kind == Kind.UNAUTHENTICATED
          || call.getMethodDescriptor().getType().clientSendsOneMessage()) {
        call.close(Status.OK, new Metadata());
        return;
      }
    }
    StatusRuntimeException status =
        kind == Kind.UNAUTHENTICATED
            ? CallSignature.refusal(getMessage())
            : StatusDetails.toException(detail());
    call.close(status.getStatus(), status.getTrailers());
  }
}
