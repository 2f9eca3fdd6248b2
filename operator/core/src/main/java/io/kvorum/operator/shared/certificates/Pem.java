package io.kvorum.operator.shared.certificates;

import io.kvorum.client.x509.PemFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;

/** PEM texts. */
public final class Pem {
  private Pem() {}

  /** All certificates of a text, in their order; at least one, else an {@link IllegalArgumentException}. */
  public static List<X509Certificate> certificates(String text) {
    try {
      return new PemFile("the text", text.getBytes(StandardCharsets.UTF_8)).certificates();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Lower-case hex SHA-256 of the DER form. */
  public static String fingerprint(X509Certificate certificate) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    } catch (NoSuchAlgorithmException | CertificateEncodingException e) {
      throw new IllegalStateException(e);
    }
  }
}
