package io.keelmq.tls;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.keelmq.common.ConfigurationException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** TLS for a client, from files that variables name. Stateless. */
public final class ClientTls {

  public static final String CA_VARIABLE = "KEELMQ_TLS_CA";
  public static final String CERTIFICATE_VARIABLE = "KEELMQ_TLS_CERTIFICATE";
  public static final String KEY_VARIABLE = "KEELMQ_TLS_KEY";

  private ClientTls() {}

  /**
   * @param variables gives the value of a variable, null if it is not set
   * @return empty if none of the three is set
   * @throws IllegalArgumentException with what is missing or wrong
   */
  public static Optional<ChannelCredentials> of(UnaryOperator<String> variables) {
    try {
      Optional<String> authority = read(variables, CA_VARIABLE);
      Optional<String> chain = read(variables, CERTIFICATE_VARIABLE);
      Optional<String> key = read(variables, KEY_VARIABLE);
      if (chain.isPresent() != key.isPresent()) {
        throw new IllegalArgumentException(
            "%s and %s go together".formatted(CERTIFICATE_VARIABLE, KEY_VARIABLE));
      }
      if (authority.isEmpty() && chain.isEmpty()) {
        return Optional.empty();
      }
      TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
      if (authority.isPresent()) {
        Pem.certificates(authority.get());
        tls.trustManager(Pem.stream(authority.get()));
      }
      if (chain.isPresent()) {
        Pem.keyOf(Pem.certificates(chain.get())[0], key.get());
        tls.keyManager(Pem.stream(chain.get()), Pem.stream(key.get()));
      }
      return Optional.of(tls.build());
    } catch (ConfigurationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "TLS files: expected certificates and a private key (PKCS #8, not encrypted), all PEM, found "
              + e.getMessage(),
          e);
    }
  }

  private static Optional<String> read(UnaryOperator<String> variables, String name) {
    return Optional.ofNullable(variables.apply(name))
        .map(String::strip)
        .filter(file -> !file.isEmpty())
        .map(file -> Pem.read(name, Path.of(file)));
  }
}
