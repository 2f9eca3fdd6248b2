package io.kvorum.client.x509;

import java.security.cert.X509Certificate;
import java.util.List;

/**
 * The signed fields of a certificate as they are encoded (RFC 5280, 4.1). The methods throw {@link
 * IllegalArgumentException} or {@link IndexOutOfBoundsException} if the encoding is malformed.
 */
record CertificateFields(List<Der.Element> all) {
  static CertificateFields of(byte[] certificate) {
    return new CertificateFields(Der.elements(certificate).get(0).inside().get(0).inside());
  }

  /** Returns the elements of an extension that is a sequence, or none if it is absent. */
  static List<Der.Element> extension(X509Certificate certificate, String identifier) {
    byte[] wrapped = certificate.getExtensionValue(identifier);
    return wrapped == null ? List.of() : Der.elements(wrapped).get(0).inside().get(0).inside();
  }

  /** The version is the only optional field before the names. */
  int issuerIndex() {
    return all.get(0).tag() == Der.field(0, true) ? 3 : 2;
  }

  int subjectIndex() {
    return issuerIndex() + 2;
  }

  Der.Element issuer() {
    return all.get(issuerIndex());
  }

  Der.Element subject() {
    return all.get(subjectIndex());
  }
}
