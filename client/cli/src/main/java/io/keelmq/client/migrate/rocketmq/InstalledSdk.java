package io.keelmq.client.migrate.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.common.Daemons;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.acl.common.AclUtils;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.apache.rocketmq.remoting.exception.RemotingConnectException;
import org.apache.rocketmq.remoting.exception.RemotingSendRequestException;
import org.apache.rocketmq.remoting.exception.RemotingTimeoutException;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyRemotingClient;
import org.apache.rocketmq.remoting.netty.TlsSystemConfig;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * The transport and the decoder of RocketMQ's SDK. They are alike from 4.9 to 5.5, unlike its
 * classes for requests and answers. {@link RocketmqLibrary} loads this class. Thread-safe.
 */
public final class InstalledSdk implements Sdk {
  private static final int BATCH =
      MessageSysFlag.INNER_BATCH_FLAG | MessageSysFlag.NEED_UNWRAP_FLAG;

  private final NettyRemotingClient client;
  private final String accessKey;
  private final String secret;
  private final boolean hasTls;

  /** The addresses of the servers that have ever answered. */
  private final Set<String> answered = ConcurrentHashMap.newKeySet();

  private InstalledSdk(
      NettyRemotingClient client, String accessKey, String secret, boolean hasTls) {
    this.client = client;
    this.accessKey = accessKey;
    this.secret = secret;
    this.hasTls = hasTls;
  }

  public static Sdk start(String accessKey, String secret, Optional<SourceTls> tls)
      throws IOException {
    if (tls.isPresent()) {
      configure(tls.get());
    }
    var config = new NettyClientConfig();
    config.setUseTLS(tls.isPresent());
    config.setClientCloseSocketIfTimeout(true);
    NettyRemotingClient client;
    try {
      client = new NettyRemotingClient(config);
    } catch (IllegalArgumentException e) {
      throw new IOException("the files for RocketMQ's TLS cannot be used: " + e.getMessage(), e);
    }
    client.start();
    return new InstalledSdk(client, accessKey, secret, tls.isPresent());
  }

  /** The SDK reads these static fields, which only this class loader has. */
  private static void configure(SourceTls tls) throws IOException {
    // The SDK would connect without TLS if it could not open a file.
    for (Optional<Path> file : List.of(tls.authority(), tls.certificate(), tls.key())) {
      if (file.isPresent()) {
        requireReadable(file.get());
      }
    }
    // The file of a broker on this machine would override the other fields.
    TlsSystemConfig.tlsConfigFile = "";
    TlsSystemConfig.tlsTestModeEnable = false;
    TlsSystemConfig.tlsClientAuthServer = tls.authority().isPresent();
    TlsSystemConfig.tlsClientTrustCertPath = tls.authority().map(Path::toString).orElse("");
    TlsSystemConfig.tlsClientCertPath = tls.certificate().map(Path::toString).orElse("");
    TlsSystemConfig.tlsClientKeyPath = tls.key().map(Path::toString).orElse("");
  }

  @Override
  public Answer call(
      String address, int code, Map<String, String> fields, byte[] body, Duration timeout)
      throws IOException {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    request.setVersion(MQVersion.CURRENT_VERSION);
    request.setBody(body);
    (accessKey.isEmpty() ? fields : signed(fields, body)).forEach(request::addExtField);
    try {
      RemotingCommand answer = client.invokeSync(address, request, timeout.toMillis());
      answered.add(address);
      return new Answer(
          answer.getCode(),
          Objects.requireNonNullElse(answer.getRemark(), ""),
          Objects.requireNonNullElse(answer.getExtFields(), Map.of()),
          orEmpty(answer.getBody()));
    } catch (RemotingConnectException e) {
      // The SDK's message lacks an address whose name does not resolve.
      throw new IOException(
          "RocketMQ: cannot connect to %s. Check that the name resolves and the server runs"
              .formatted(address),
          e);
    } catch (RemotingSendRequestException | RemotingTimeoutException e) {
      throw new IOException("RocketMQ: " + e.getMessage() + adviceOnTls(address), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for RocketMQ", e);
    }
  }

  /** A server that disagrees on TLS closes the connection. Version 4 takes that for a timeout. */
  private String adviceOnTls(String address) {
    if (answered.contains(address)) {
      return "";
    }
    return hasTls
        ? ". Check that it uses TLS, that --from-tls-ca has its authority, and whether it needs --from-tls-certificate"
        : ". If it requires TLS, add --from-tls";
  }

  /** The hook of the early 4.9 versions signs only the fields of the SDK's own request classes. */
  private Map<String, String> signed(Map<String, String> fields, byte[] body) {
    var all = new TreeMap<>(fields);
    all.put(SessionCredentials.ACCESS_KEY, accessKey);
    byte[] content = AclUtils.combineBytes(String.join("", all.values()).getBytes(UTF_8), body);
    all.put(SessionCredentials.SIGNATURE, AclUtils.calSignature(content, secret));
    return all;
  }

  @Override
  public List<StoredMessage> decode(ByteBuffer record) {
    MessageExt head = MessageDecoder.decode(record.slice(), false);
    if (head == null) {
      return List.of();
    }
    if ((head.getSysFlag() & BATCH) != BATCH) {
      return List.of(stored(head, 0, head, () -> body(record)));
    }
    var messages = new ArrayList<StoredMessage>();
    try {
      for (Message each : MessageDecoder.decodeMessages(ByteBuffer.wrap(body(record)))) {
        messages.add(stored(head, messages.size(), each, each::getBody));
      }
    } catch (Exception damaged) {
      // The SDK declares no narrower type.
      return List.of();
    }
    return messages;
  }

  private static StoredMessage stored(
      MessageExt head, int index, Message message, StoredMessage.Body body) {
    Map<String, String> properties = Objects.requireNonNullElse(message.getProperties(), Map.of());
    return new StoredMessage(
        head.getTopic(),
        head.getQueueId(),
        head.getQueueOffset() + index,
        head.getCommitLogOffset(),
        properties.getOrDefault(
            MessageConst.PROPERTY_UNIQ_CLIENT_MESSAGE_ID_KEYIDX, head.getMsgId()),
        message.getFlag(),
        head.getSysFlag(),
        head.getBornTimestamp(),
        head.getStoreTimestamp(),
        head.getReconsumeTimes(),
        properties,
        body);
  }

  private static byte[] body(ByteBuffer record) throws IOException {
    MessageExt whole = MessageDecoder.decode(record.slice());
    if (whole == null) {
      throw new IOException("RocketMQ's SDK cannot decompress it");
    }
    return orEmpty(whole.getBody());
  }

  private static byte[] orEmpty(byte[] bytes) {
    return bytes == null ? new byte[0] : bytes;
  }

  @Override
  @SuppressWarnings("UnusedException") // The parser's message quotes the file, which has secrets.
  public Map<?, ?> readYaml(Path file) throws IOException {
    // The SDK takes a file that it cannot open for an empty one.
    requireReadable(file);
    try {
      Map<?, ?> content = AclUtils.getYamlDataObject(file.toString(), Map.class);
      return content == null ? Map.of() : content;
    } catch (RuntimeException e) {
      throw new IOException(file + " is not a valid YAML mapping");
    }
  }

  private static void requireReadable(Path file) throws IOException {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException(file + " is not a readable file");
    }
  }

  /** Does not wait: version 5 joins a thread that wakes only every three seconds. */
  @Override
  public void close() {
    Daemons.named("keelmq-import-close").newThread(client::shutdown).start();
  }
}
