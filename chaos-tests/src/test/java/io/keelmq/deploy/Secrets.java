package io.keelmq.deploy;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Creates the Secrets that the chart expects, as an operator does. Its files are in a folder. */
record Secrets(Commands kubectl, Path folder) {

  static final String APPLICATION = "shop";

  /** It has the characters that JSON escapes. */
  static final String APPLICATION_SECRET = "two\"anchors\\and-a-sextant";

  private static final Pattern CERTIFICATE = Pattern.compile("(?m)^# +(\\S+)-tls (URI:\\S+)$");
  private static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  void createUsers() {
    shell(
        """
        openssl rand -hex 24 > cluster.secret
        echo "cluster=$(cat cluster.secret)" > users
        openssl rand -hex 32 > users.key
        """);
    create("keelmq-users", "users", "users.key", "cluster.secret");
    kubectl.run(
        "create secret generic applications --from-literal",
        APPLICATION + "=" + APPLICATION_SECRET);
  }

  void createAuthority() {
    shell("openssl req -x509 " + NEW_KEY + " -days 90 -subj /CN=ca -keyout ca.key -out ca.crt");
  }

  /**
   * Issues exactly the certificates that the chart lists, in place of earlier ones.
   *
   * @param list the output of its template
   * @param pods a pattern for their names
   */
  void issueCertificates(String list, String pods) {
    for (MatchResult wanted : CERTIFICATE.matcher(list).results().toList()) {
      if (wanted.group(1).matches(pods)) {
        shell(
            """
            printf 'subjectAltName=%s\\nextendedKeyUsage=serverAuth,clientAuth\\n' > extensions
            openssl req -new %s -subj /CN=%s -keyout tls.key |
              openssl x509 -req -CA ca.crt -CAkey ca.key -CAcreateserial -days 90 -extfile extensions -out tls.crt
            """
                .formatted(wanted.group(2), NEW_KEY, wanted.group(1)));
        kubectl.run("delete secret --ignore-not-found " + wanted.group(1) + "-tls");
        create(wanted.group(1) + "-tls", "tls.crt", "tls.key", "ca.crt");
      }
    }
  }

  private void create(String name, String... files) {
    kubectl.run(
        "create secret generic " + name,
        List.of(files).stream()
            .map(file -> "--from-file=" + folder.resolve(file))
            .toArray(String[]::new));
  }

  private void shell(String script) {
    Commands.of("sh").run("-ec", "cd \"$0\"\n" + script, folder.toString());
  }
}
