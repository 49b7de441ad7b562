package io.keelmq.local.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.keelmq.common.HostPort;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The objects of one namespace, as a pod's service account sees them. Each call throws an {@link
 * IOException} if a later attempt may succeed, and a {@link ClusterFailure} if not. Immutable.
 */
final class ApiServer {

  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int TOO_MANY_REQUESTS = 429;

  private final HttpClient http;
  private final URI address;
  private final Path account;

  /**
   * @param account the folder with the files {@code namespace} and {@code token}
   */
  ApiServer(HttpClient http, URI address, Path account) {
    this.http = http;
    this.address = address;
    this.account = account;
  }

  static ApiServer ofThisPod(Map<String, String> environment) {
    String host = environment.get("KUBERNETES_SERVICE_HOST");
    if (host == null) {
      throw new ClusterFailure(ClusterFailure.Kind.USAGE, "this runs only in a pod of Kubernetes");
    }
    var server = new HostPort(host, Integer.parseInt(environment.get("KUBERNETES_SERVICE_PORT")));
    return new ApiServer(
        HttpClient.newBuilder().sslContext(trusting(ACCOUNT.resolve("ca.crt"))).build(),
        URI.create("https://" + server),
        ACCOUNT);
  }

  /**
   * @param object such as {@code pods/keelmq-0}
   */
  Optional<JsonElement> find(String object) throws IOException {
    HttpResponse<String> response = call("GET", object, "");
    return response.statusCode() == NOT_FOUND
        ? Optional.empty()
        : Optional.of(JsonParser.parseString(body(response)));
  }

  JsonElement get(String object) throws IOException {
    return JsonParser.parseString(body(call("GET", object, "")));
  }

  void change(String method, String object, String json) throws IOException {
    body(call(method, object, json));
  }

  /** The text at a path in an object; empty if the object lacks it. */
  static String text(JsonElement object, String... path) {
    return part(object, path).map(JsonElement::getAsString).orElse("");
  }

  static Optional<JsonElement> part(JsonElement object, String... path) {
    Optional<JsonElement> part = Optional.of(object);
    for (String key : path) {
      part = part.map(parent -> parent.getAsJsonObject().get(key));
    }
    return part;
  }

  private HttpResponse<String> call(String method, String object, String json) throws IOException {
    String group = object.startsWith("statefulsets/") ? "/apis/apps/v1" : "/api/v1";
    String type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
    var request =
        HttpRequest.newBuilder(
                address.resolve(group + "/namespaces/" + read("namespace") + "/" + object))
            // The kubelet replaces the token from time to time.
            .header("Authorization", "Bearer " + read("token"))
            .header("Content-Type", type)
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .timeout(TIMEOUT);
    try {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new IOException("the API server at " + address + " does not answer: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterFailure("interrupted", e);
    }
  }

  private static String body(HttpResponse<String> response) throws IOException {
    int status = response.statusCode();
    if (status < 300) {
      return response.body();
    }
    String refusal =
        "%s %s: %d %s"
            .formatted(
                response.request().method(),
                response.uri().getPath(),
                status,
                // A proxy in front of the API server answers with other formats.
                response.body().startsWith("{")
                    ? text(JsonParser.parseString(response.body()), "message")
                    : "");
    if (status == NOT_FOUND || status == CONFLICT || status == TOO_MANY_REQUESTS || status >= 500) {
      throw new IOException(refusal);
    }
    throw new ClusterFailure(refusal);
  }

  private String read(String file) throws IOException {
    return Files.readString(account.resolve(file)).strip();
  }

  private static SSLContext trusting(Path authorities) {
    try (InputStream pem = Files.newInputStream(authorities)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("authority-" + store.size(), each);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new ClusterFailure("cannot read " + authorities + ": " + e, e);
    }
  }
}
