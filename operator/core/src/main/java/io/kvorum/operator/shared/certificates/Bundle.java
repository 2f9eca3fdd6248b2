package io.kvorum.operator.shared.certificates;

import io.kvorum.client.x509.PemFile;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Distinct certificates in the order of a PEM file: trusted CAs, or a leaf and its chain. */
public record Bundle(List<X509Certificate> certificates) {
  public static final Bundle EMPTY = new Bundle(List.of());

  public Bundle {
    certificates = certificates.stream().distinct().toList();
  }

  /**
   * Returns the certificates in the text, as a member reads them, or none if one cannot be parsed.
   */
  public static Bundle parse(String pem) {
    try {
      return new Bundle(Pem.certificates(pem));
    } catch (IllegalArgumentException malformed) {
      return EMPTY;
    }
  }

  public Bundle plus(Bundle other) {
    return new Bundle(Stream.concat(certificates.stream(), other.certificates.stream()).toList());
  }

  public Bundle filter(Predicate<X509Certificate> keep) {
    return new Bundle(certificates.stream().filter(keep).toList());
  }

  public boolean containsAll(Bundle other) {
    return certificates.containsAll(other.certificates);
  }

  public boolean isEmpty() {
    return certificates.isEmpty();
  }

  /** Returns the SHA-256 fingerprints, sorted. */
  public Set<String> fingerprints() {
    return certificates.stream()
        .map(Pem::fingerprint)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public String pem() {
    StringBuilder text = new StringBuilder();
    try {
      for (X509Certificate certificate : certificates) {
        text.append(PemFile.encode("CERTIFICATE", certificate.getEncoded()));
      }
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("cannot encode a certificate that was parsed", e);
    }
    return text.toString();
  }
}
