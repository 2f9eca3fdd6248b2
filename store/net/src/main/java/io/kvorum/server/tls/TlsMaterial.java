package io.kvorum.server.tls;

import io.kvorum.client.x509.CertifiedKey;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;

/**
 * What the files of one side hold at one moment.
 *
 * @param own the server's certificate and key, or null
 * @param outgoing the certificate and key for outgoing connections, or null
 * @param authorities the trusted CAs; empty to trust the system's
 * @param revocations the serial numbers of the certificates that are refused
 */
public record TlsMaterial(
    CertifiedKey own,
    CertifiedKey outgoing,
    List<X509Certificate> authorities,
    Set<BigInteger> revocations) {
  /** Returns the leaf that this server presents, or null if it has none. */
  public X509Certificate certificate() {
    return own == null ? null : own.chain().getFirst();
  }
}
