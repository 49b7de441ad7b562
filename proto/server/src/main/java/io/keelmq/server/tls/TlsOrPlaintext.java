package io.keelmq.server.tls;

import io.grpc.ServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.keelmq.tls.Pem;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Serves TLS and plaintext on one port, because by default some SDKs use TLS and others plaintext.
 * Thread-safe.
 *
 * <p>gRPC has no public API to choose per connection. This uses its internal negotiators, through
 * the {@code Internal...} classes that it provides for such extensions.
 */
public final class TlsOrPlaintext {

  /**
   * For the server's {@code handshakeTimeout}: a connection that has not completed its handshake
   * within this time is closed.
   */
  public static final Duration GREETING_WITHIN = Duration.ofSeconds(10);

  private TlsOrPlaintext() {}

  /**
   * @throws IOException if certificate and key cannot be used; the message says what is wrong
   */
  public static ServerCredentials credentials(ServerCertificate certificate) throws IOException {
    var chain = new Pem(certificate.source(), certificate.chainPem());
    try {
      PrivateKey key = new Pem(certificate.source(), certificate.keyPem()).keyOf(chain);
      return credentials(
          GrpcSslContexts.configure(SslContextBuilder.forServer(key, chain.certificates()))
              // The store exists only in memory. PKCS #12 would derive keys from its empty
              // password,
              // which slows down every start.
              .keyStoreType("JKS")
              .build());
    } catch (CertificateException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** With an authority, clients are asked for a certificate, which they need not have. */
  public static ServerCredentials credentials(Certificates configured) throws IOException {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forServer(configured.keys()));
    if (configured.options().authority().isPresent()) {
      builder.trustManager(configured.ofClients()).clientAuth(ClientAuth.OPTIONAL);
    }
    return credentials(builder.build());
  }

  private static ServerCredentials credentials(SslContext context) {
    return InternalNettyServerCredentials.create(
        new Negotiator(
            InternalProtocolNegotiators.serverTls(context),
            InternalProtocolNegotiators.serverPlaintext()));
  }

  /** Puts a {@link Choice} in front of each connection. */
  private record Negotiator(
      InternalProtocolNegotiator.ProtocolNegotiator tls,
      InternalProtocolNegotiator.ProtocolNegotiator plaintext)
      implements InternalProtocolNegotiator.ProtocolNegotiator {

    @Override
    public AsciiString scheme() {
      return plaintext.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
      return new Choice(() -> tls.newHandler(connection), () -> plaintext.newHandler(connection));
    }

    @Override
    public void close() {
      tls.close();
      plaintext.close();
    }
  }

  /** Closes a connection that begins with neither a TLS handshake nor the preface of HTTP/2. */
  private static final class Choice extends FirstByte {

    /** RFC 8446, 5.1: the content type of a handshake's record. */
    private static final int TLS_HANDSHAKE = 22;

    /** RFC 9113, 3.4: {@code PRI * HTTP/2.0}. */
    private static final int HTTP2_PREFACE = 'P';

    private final Supplier<ChannelHandler> tls;
    private final Supplier<ChannelHandler> plaintext;

    Choice(Supplier<ChannelHandler> tls, Supplier<ChannelHandler> plaintext) {
      this.tls = tls;
      this.plaintext = plaintext;
    }

    @Override
    protected void select(ChannelHandlerContext context, int first, ByteBuf bytes) {
      switch (first) {
        case TLS_HANDSHAKE -> switchTo(context, tls.get(), bytes);
        case HTTP2_PREFACE -> switchTo(context, plaintext.get(), bytes);
        default -> {
          bytes.release();
          context.close();
        }
      }
    }
  }
}
