package io.kvorum.discovery;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.Tls;
import io.kvorum.client.x509.PrivateKeyForms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.spec.InvalidKeySpecException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a PEM private key and converts it to PKCS #8, the only format that gRPC accepts.
 * cert-manager, kubeadm and cfssl write PKCS #1 or SEC 1 by default.
 */
record PrivateKeyFile(Path file) implements Tls.Pem {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN ((?:RSA |EC )?PRIVATE KEY)-----([A-Za-z0-9+/=\\s]+)-----END");

  @Override
  public byte[] read() throws IOException {
    Matcher key =
        KEY.matcher(
            new String(
                LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX), StandardCharsets.ISO_8859_1));
    if (!key.find()) {
      throw new IOException(file + " contains no unencrypted private key in PEM format");
    }
    try {
      byte[] der = Base64.getMimeDecoder().decode(key.group(2));
      String pkcs8 = Base64.getEncoder().encodeToString(PrivateKeyForms.pkcs8(key.group(1), der));
      return ("-----BEGIN PRIVATE KEY-----\n" + pkcs8 + "\n-----END PRIVATE KEY-----\n")
          .getBytes(StandardCharsets.US_ASCII);
    } catch (InvalidKeySpecException | IllegalArgumentException invalid) {
      throw new IOException("the private key in " + file + " is invalid: " + invalid.getMessage());
    }
  }
}
