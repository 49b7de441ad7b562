package io.keelmq.server.tls;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * A TLS context that answers a request in plain HTTP with a line on what to do. The JDK's HTTPS
 * server would close the connection without a word, and shows its first bytes only to the TLS
 * engine. Thread-safe.
 */
final class HttpsOnly extends SSLContext {

  private static final String ADVICE = "400: this port needs https://, because ops.tls=on\n";
  private static final byte[] ANSWER =
      ("HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: "
              + ADVICE.length()
              + "\r\n\r\n"
              + ADVICE)
          .getBytes(StandardCharsets.US_ASCII);

  HttpsOnly(SSLContext tls) {
    super(new Engines(tls), tls.getProvider(), tls.getProtocol());
  }

  private static final class Engines extends SSLContextSpi {
    private final SSLContext tls;

    Engines(SSLContext tls) {
      this.tls = tls;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return new Engine(tls.createSSLEngine());
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return new Engine(tls.createSSLEngine(host, port));
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
        throws KeyManagementException {
      tls.init(keys, trust, random);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return tls.getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return tls.getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return tls.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return tls.getClientSessionContext();
    }
  }

  /** Of one connection. The server calls it from one thread at a time. */
  private static final class Engine extends SSLEngine {
    private enum Stage {
      NEW,
      TLS,
      TO_ANSWER,
      ANSWERED
    }

    private final SSLEngine tls;
    private volatile Stage stage = Stage.NEW;

    Engine(SSLEngine tls) {
      super(tls.getPeerHost(), tls.getPeerPort());
      this.tls = tls;
    }

    @Override
    public SSLEngineResult unwrap(ByteBuffer in, ByteBuffer[] out, int offset, int length)
        throws SSLException {
      if (stage == Stage.NEW && in.hasRemaining()) {
        // The name of an HTTP method begins with a capital letter; no TLS record does.
        byte first = in.get(in.position());
        stage = first >= 'A' && first <= 'Z' ? Stage.TO_ANSWER : Stage.TLS;
      }
      if (stage == Stage.NEW || stage == Stage.TLS) {
        return tls.unwrap(in, out, offset, length);
      }
      int skipped = in.remaining();
      in.position(in.limit());
      return new SSLEngineResult(SSLEngineResult.Status.OK, HandshakeStatus.NEED_WRAP, skipped, 0);
    }

    @Override
    public SSLEngineResult wrap(ByteBuffer[] in, int offset, int length, ByteBuffer out)
        throws SSLException {
      if (stage == Stage.NEW || stage == Stage.TLS) {
        return tls.wrap(in, offset, length, out);
      }
      if (stage == Stage.ANSWERED) {
        // The server closes the connection.
        throw new SSLException("a request without TLS");
      }
      stage = Stage.ANSWERED;
      out.put(ANSWER);
      return new SSLEngineResult(
          SSLEngineResult.Status.OK, HandshakeStatus.NEED_WRAP, 0, ANSWER.length);
    }

    @Override
    public HandshakeStatus getHandshakeStatus() {
      return tls.getHandshakeStatus();
    }

    @Override
    public Runnable getDelegatedTask() {
      return tls.getDelegatedTask();
    }

    @Override
    public void beginHandshake() throws SSLException {
      tls.beginHandshake();
    }

    @Override
    public void closeInbound() throws SSLException {
      tls.closeInbound();
    }

    @Override
    public boolean isInboundDone() {
      return tls.isInboundDone();
    }

    @Override
    public void closeOutbound() {
      tls.closeOutbound();
    }

    @Override
    public boolean isOutboundDone() {
      return tls.isOutboundDone();
    }

    @Override
    public SSLSession getSession() {
      return tls.getSession();
    }

    @Override
    public SSLParameters getSSLParameters() {
      return tls.getSSLParameters();
    }

    @Override
    public void setSSLParameters(SSLParameters parameters) {
      tls.setSSLParameters(parameters);
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return tls.getSupportedCipherSuites();
    }

    @Override
    public String[] getEnabledCipherSuites() {
      return tls.getEnabledCipherSuites();
    }

    @Override
    public void setEnabledCipherSuites(String[] suites) {
      tls.setEnabledCipherSuites(suites);
    }

    @Override
    public String[] getSupportedProtocols() {
      return tls.getSupportedProtocols();
    }

    @Override
    public String[] getEnabledProtocols() {
      return tls.getEnabledProtocols();
    }

    @Override
    public void setEnabledProtocols(String[] protocols) {
      tls.setEnabledProtocols(protocols);
    }

    @Override
    public boolean getUseClientMode() {
      return tls.getUseClientMode();
    }

    @Override
    public void setUseClientMode(boolean mode) {
      tls.setUseClientMode(mode);
    }

    @Override
    public boolean getNeedClientAuth() {
      return tls.getNeedClientAuth();
    }

    @Override
    public void setNeedClientAuth(boolean need) {
      tls.setNeedClientAuth(need);
    }

    @Override
    public boolean getWantClientAuth() {
      return tls.getWantClientAuth();
    }

    @Override
    public void setWantClientAuth(boolean want) {
      tls.setWantClientAuth(want);
    }

    @Override
    public boolean getEnableSessionCreation() {
      return tls.getEnableSessionCreation();
    }

    @Override
    public void setEnableSessionCreation(boolean flag) {
      tls.setEnableSessionCreation(flag);
    }
  }
}
