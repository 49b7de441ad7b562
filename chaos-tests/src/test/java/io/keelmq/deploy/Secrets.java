package io.keelmq.deploy;

import static io.keelmq.deploy.Manifests.text;
import static io.keelmq.deploy.Manifests.texts;

import com.google.gson.JsonElement;
import io.keelmq.local.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Fills the Secrets that the chart expects, in place of the operator and cert-manager. */
final class Secrets {

  private static final String SCRIPT_OF_USERS =
      """
      openssl rand -hex 24 > cluster.secret
      echo "cluster=$(cat cluster.secret)" > users
      openssl rand -hex 32 > users.key
      """;

  private static final String SCRIPT_OF_AUTHORITY =
      "openssl req -x509 -newkey rsa:2048 -nodes -days 90 -subj /CN=ca -keyout ca.key -out ca.crt";

  /** Takes the authority's folder and the common name. */
  private static final String SCRIPT_OF_CERTIFICATE =
      """
      cp "$1/ca.crt" .
      openssl req -new -newkey rsa:2048 -nodes -subj "/CN=$2" -keyout tls.key |
        openssl x509 -req -CA ca.crt -CAkey "$1/ca.key" -CAcreateserial -days 90 -extfile extensions -out tls.crt
      """;

  private Secrets() {}

  static void createUsers(Path secret) {
    shell(secret, SCRIPT_OF_USERS);
  }

  /** Issues exactly what each Certificate asks for, and returns the authority's certificate. */
  static Path issueCertificates(Path folder, Manifests manifests, Volumes volumes)
      throws IOException {
    shell(folder, SCRIPT_OF_AUTHORITY);
    for (JsonElement certificate : manifests.all("Certificate")) {
      Path secret = volumes.secret(text(certificate, "spec.secretName"));
      Files.writeString(secret.resolve("extensions"), extensions(certificate));
      shell(secret, SCRIPT_OF_CERTIFICATE, folder.toString(), text(certificate, "spec.commonName"));
    }
    return folder.resolve("ca.crt");
  }

  private static String extensions(JsonElement certificate) {
    return "subjectAltName=URI:%s,DNS:%s\nextendedKeyUsage=%s\n"
        .formatted(
            String.join(",URI:", texts(certificate, "spec.uris")),
            String.join(",DNS:", texts(certificate, "spec.dnsNames")),
            texts(certificate, "spec.usages").stream()
                .filter(usage -> usage.endsWith(" auth"))
                .map(usage -> usage.replace(" auth", "Auth"))
                .collect(Collectors.joining(",")));
  }

  private static void shell(Path folder, String script, String... arguments) {
    var command = new ArrayList<>(List.of("sh", "-ec", "cd \"$0\"\n" + script, folder.toString()));
    command.addAll(List.of(arguments));
    SystemCommand.output(command);
  }
}
