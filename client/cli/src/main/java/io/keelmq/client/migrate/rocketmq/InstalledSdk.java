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
import java.util.TreeMap;
import org.apache.rocketmq.acl.common.AclUtils;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyRemotingClient;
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

  private InstalledSdk(NettyRemotingClient client, String accessKey, String secret) {
    this.client = client;
    this.accessKey = accessKey;
    this.secret = secret;
  }

  public static Sdk start(String accessKey, String secret) {
    var config = new NettyClientConfig();
    config.setUseTLS(Boolean.getBoolean("tls.enable"));
    config.setClientCloseSocketIfTimeout(true);
    var client = new NettyRemotingClient(config);
    client.start();
    return new InstalledSdk(client, accessKey, secret);
  }

  @Override
  public Answer call(String address, int code, Map<String, String> fields, Duration timeout)
      throws IOException {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    request.setVersion(MQVersion.CURRENT_VERSION);
    (accessKey.isEmpty() ? fields : signed(fields)).forEach(request::addExtField);
    try {
      RemotingCommand answer = client.invokeSync(address, request, timeout.toMillis());
      return new Answer(
          answer.getCode(),
          Objects.requireNonNullElse(answer.getRemark(), ""),
          Objects.requireNonNullElse(answer.getExtFields(), Map.of()),
          orEmpty(answer.getBody()));
    } catch (RemotingException e) {
      throw new IOException("RocketMQ: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for RocketMQ", e);
    }
  }

  /** The hook of the early 4.9 versions signs only the fields of the SDK's own request classes. */
  private Map<String, String> signed(Map<String, String> fields) {
    var all = new TreeMap<>(fields);
    all.put(SessionCredentials.ACCESS_KEY, accessKey);
    byte[] content = String.join("", all.values()).getBytes(UTF_8);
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
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException(file + " is not a readable file");
    }
    try {
      Map<?, ?> content = AclUtils.getYamlDataObject(file.toString(), Map.class);
      return content == null ? Map.of() : content;
    } catch (RuntimeException e) {
      throw new IOException(file + " is not a valid YAML mapping");
    }
  }

  /** Does not wait: version 5 joins a thread that wakes only every three seconds. */
  @Override
  public void close() {
    Daemons.named("keelmq-import-close").newThread(client::shutdown).start();
  }
}
