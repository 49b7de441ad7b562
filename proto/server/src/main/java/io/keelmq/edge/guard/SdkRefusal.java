package io.keelmq.edge.guard;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.keelmq.rocketmq.v2.Code;
import java.util.Optional;

/**
 * Rejects a call of an SDK before its service has seen it. SDKs read error codes from responses, so
 * the call itself succeeds, with a response of its type that contains only the status.
 */
public final class SdkRefusal {

  private SdkRefusal() {}

  /**
   * @return a listener for the interceptor to return, which ignores all further events
   */
  public static <Q, R> ServerCall.Listener<Q> end(ServerCall<Q, R> call, Code code, String reason) {
    Optional<R> response =
        response(call.getMethodDescriptor().getResponseMarshaller(), code, reason);
    if (response.isEmpty()) {
      call.close(Status.FAILED_PRECONDITION.withDescription(code + ": " + reason), new Metadata());
    } else {
      call.sendHeaders(new Metadata());
      call.sendMessage(response.get());
      call.close(Status.OK, new Metadata());
    }
    return new ServerCall.Listener<>() {};
  }

  /** The same for a server that has no memory for the call's request. */
  public static void overloaded(ServerCall<?, ?> call, String reason) {
    end(call, Code.TOO_MANY_REQUESTS, reason);
  }

  /** Empty if the method's responses have no status. */
  @SuppressWarnings("unchecked")
  static <R> Optional<R> response(
      MethodDescriptor.Marshaller<R> marshaller, Code code, String reason) {
    if (!(marshaller instanceof MethodDescriptor.PrototypeMarshaller<R> known)
        || !(known.getMessagePrototype() instanceof Message prototype)) {
      return Optional.empty();
    }
    FieldDescriptor status = prototype.getDescriptorForType().findFieldByName("status");
    if (status == null
        || status.getJavaType() != FieldDescriptor.JavaType.MESSAGE
        || status.getMessageType() != io.keelmq.rocketmq.v2.Status.getDescriptor()) {
      return Optional.empty();
    }
    var value = io.keelmq.rocketmq.v2.Status.newBuilder().setCode(code).setMessage(reason).build();
    // The prototype is an R, and so is what its builder makes.
    return Optional.of((R) prototype.newBuilderForType().setField(status, value).build());
  }
}
