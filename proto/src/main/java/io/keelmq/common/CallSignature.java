package io.keelmq.common;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.keelmq.v1.Code;
import io.keelmq.v1.ErrorDetail;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The signature of a gRPC call, as RocketMQ 5 SDKs create it. The header {@code x-mq-date-time} has
 * a text, {@code authorization} has the access key and the HMAC-SHA1 of that text. Stateless.
 */
public final class CallSignature {

  public static final String SCHEME = "MQv2-HMAC-SHA1";

  /** The header whose text is signed. */
  public static final String SIGNED_HEADER = "x-mq-date-time";

  public static final Metadata.Key<String> AUTHORIZATION = CallHeaders.key("authorization");
  public static final Metadata.Key<String> DATE_TIME = CallHeaders.key(SIGNED_HEADER);

  /** Adds no signature, for calls to servers without users. */
  public static final ClientInterceptor NONE =
      new ClientInterceptor() {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
          return next.newCall(method, options);
        }
      };

  private static final String HMAC = "HmacSHA1";

  private CallSignature() {}

  /** 20 bytes. */
  public static byte[] of(byte[] secret, String text) {
    return hmac(HMAC, secret, text);
  }

  /**
   * @param algorithm an algorithm of {@link Mac} that every Java supports
   */
  public static byte[] hmac(String algorithm, byte[] secret, String text) {
    return mac(algorithm, secret).doFinal(text.getBytes(StandardCharsets.UTF_8));
  }

  /** An HMAC-SHA1, for content in several parts. */
  public static Mac mac(byte[] secret) {
    return mac(HMAC, secret);
  }

  private static Mac mac(String algorithm, byte[] secret) {
    try {
      Mac mac = Mac.getInstance(algorithm);
      mac.init(new SecretKeySpec(secret, algorithm));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + algorithm, e);
    }
  }

  /**
   * The status of a {@code keelmq.v1} call without valid credentials: gRPC's UNAUTHENTICATED, with
   * a detail that clients of every version treat as final.
   */
  public static StatusRuntimeException refusal(String reason) {
    var trailers = new Metadata();
    trailers.put(
        StatusDetails.ERROR_KEY,
        ErrorDetail.newBuilder().setCode(Code.INVALID_ARGUMENT).setMessage(reason).build());
    return Status.UNAUTHENTICATED.withDescription(reason).asRuntimeException(trailers);
  }
}
