package io.keelmq.broker.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.primitives.Bytes;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * The writing half of S3, for the bucket "bucket". As with Object Lock, it takes no bytes without
 * their checksum. The test reads and changes its fields between calls.
 */
final class LockedBucket implements HttpHandler {
  private static final Pattern TAG = Pattern.compile("<ETag>(.*?)</ETag>");

  record Multipart(String key, Map<String, byte[]> partsByTag) {}

  private record Answer(int status, String body) {
    static Answer error(int status, String code) {
      return new Answer(status, "<Error><Code>" + code + "</Code></Error>");
    }
  }

  final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final Map<String, Multipart> uploads = new ConcurrentSkipListMap<>();
  final List<String> actions = new CopyOnWriteArrayList<>();
  final Set<String> denied = ConcurrentHashMap.newKeySet();

  @Override
  public void handle(HttpExchange call) throws IOException {
    var query = new HashMap<String, String>();
    for (String pair : Splitter.on('&').split("" + call.getRequestURI().getQuery())) {
      query.put(pair.replaceFirst("=.*", ""), pair.replaceFirst("[^=]*=?", ""));
    }
    String action = actionOf(call.getRequestMethod(), query);
    actions.add(action);
    byte[] content = call.getRequestBody().readAllBytes();
    String md5 = Md5Utils.md5AsBase64(content);
    Answer answer;
    if (denied.contains(action)) {
      answer = Answer.error(403, "AccessDenied");
    } else if (call.getRequestMethod().equals("PUT")
        && !md5.equals(call.getRequestHeaders().getFirst("Content-MD5"))) {
      answer = Answer.error(400, "InvalidRequest");
    } else {
      String key = call.getRequestURI().getPath().replaceFirst("/bucket/?", "");
      answer = perform(action, key, query, content);
    }
    try (call) {
      call.getResponseHeaders().add("ETag", "tag" + actions.size());
      call.sendResponseHeaders(answer.status, answer.body.isEmpty() ? -1 : answer.body.length());
      call.getResponseBody().write(answer.body.getBytes(UTF_8));
    }
  }

  private static String actionOf(String method, Map<String, String> query) {
    boolean isOfUpload = query.containsKey("uploadId");
    return switch (method) {
      case "PUT" -> isOfUpload ? "part" : "put";
      case "POST" -> isOfUpload ? "complete" : "create";
      case "DELETE" -> isOfUpload ? "abort" : "delete";
      default -> query.containsKey("uploads") ? "uploads" : "list";
    };
  }

  private Answer perform(String action, String key, Map<String, String> query, byte[] content) {
    String id = query.getOrDefault("uploadId", "id" + actions.size());
    String prefix = query.getOrDefault("prefix", "");
    var body = new StringBuilder();
    switch (action) {
      case "put" -> objects.put(key, content);
      case "delete" -> objects.remove(key);
      case "abort" -> uploads.remove(id);
      case "part" -> uploads.get(id).partsByTag().put("tag" + actions.size(), content);
      case "create" -> {
        uploads.put(id, new Multipart(key, new ConcurrentHashMap<>()));
        body.append("<UploadId>" + id + "</UploadId>");
      }
      case "complete" -> {
        byte[][] parts =
            TAG.matcher(new String(content, UTF_8))
                .results()
                .map(tag -> uploads.get(id).partsByTag().get(tag.group(1)))
                .toArray(byte[][]::new);
        if (Stream.of(parts).limit(parts.length - 1).anyMatch(part -> part.length < 5 << 20)) {
          return Answer.error(400, "EntityTooSmall");
        }
        objects.put(uploads.remove(id).key(), Bytes.concat(parts));
        body.append("<Key>" + key + "</Key>");
      }
      case "uploads" ->
          uploads.forEach((its, upload) -> {
            if (upload.key().startsWith(prefix)) {
              body.append(
                  "<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>"
                      .formatted(upload.key(), its));
            }
          });
      default ->
          objects.keySet().stream()
              .filter(name -> name.matches(Pattern.quote(prefix) + "[^/]*"))
              .filter(name -> name.compareTo(query.getOrDefault("start-after", "")) > 0)
              .forEach(name -> body.append("<Contents><Key>" + name + "</Key></Contents>"));
    }
    return new Answer(200, body.isEmpty() ? "" : "<Result>" + body + "</Result>");
  }
}
