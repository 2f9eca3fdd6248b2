package io.kvorum.client.x509;

import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Verifies a certificate chain by the rules of Go, which etcd follows.
 *
 * <ol>
 *   <li>The leaf must be valid now.
 *   <li>Issuers are searched depth first, among the trusted CAs and then among the certificates
 *       that were sent. Each must be valid, be a CA, and allow a path of this length, also the
 *       trusted one.
 *   <li>A chain that reaches a trusted CA must satisfy the name constraints and the extended key
 *       usages of all its CAs. Below the trusted CA, every critical extension must be known. The
 *       JDK decides on algorithms and policy constraints.
 *   <li>If a chain fails, the search continues, because a renewed or cross-signed CA may give
 *       another.
 * </ol>
 *
 * <p>Errors have Go's wording and name the certificate that is at fault.
 */
public final class CertificateChains {
  /** Bounds the search, whatever the other side sends. */
  private static final int SIGNATURE_CHECKS_MAX = 100;

  private static final int KEY_CERT_SIGN = 5;
  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final int NAME_CHARS_MAX = 200;
  private static final int RSA_BITS_MIN = 1024;

  private static final String KEY_USAGE = "2.5.29.15";
  private static final String POLICY_MAPPINGS = "2.5.29.33";
  private static final String POLICY_CONSTRAINTS = "2.5.29.36";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";

  /** The extensions that may be critical. */
  static final Set<String> KNOWN_EXTENSIONS =
      Set.of(
          KEY_USAGE,
          "2.5.29.17", // subject alternative names
          "2.5.29.19", // basic constraints
          "2.5.29.30", // name constraints
          "2.5.29.31", // CRL distribution points
          "2.5.29.32", // certificate policies
          POLICY_MAPPINGS,
          POLICY_CONSTRAINTS,
          EXTENDED_KEY_USAGE,
          "2.5.29.54"); // inhibit any policy

  /** The signature algorithms that Go accepts, by the JDK's names. */
  private static final Pattern CURRENT_SIGNATURES =
      Pattern.compile("SHA(256|384|512)with(RSA|ECDSA)|RSASSA-PSS|Ed25519");

  /** The extended key usage that a certificate must allow. */
  public enum Purpose {
    SERVER("1.3.6.1.5.5.7.3.1", "server authentication"),
    CLIENT("1.3.6.1.5.5.7.3.2", "client authentication");

    private final String identifier;
    private final String text;

    Purpose(String identifier, String text) {
      this.identifier = identifier;
      this.text = text;
    }
  }

  private final List<X509Certificate> shown;
  private final List<X509Certificate> trusted;
  private final Purpose purpose;
  private final Instant now;
  private final List<X509Certificate> chain = new ArrayList<>();
  private int signatureChecks;
  private CertificateException firstRefusal;

  private CertificateChains(
      List<X509Certificate> shown, List<X509Certificate> trusted, Purpose purpose, Instant now) {
    this.shown = shown;
    this.trusted = trusted;
    this.purpose = purpose;
    this.now = now;
  }

  /**
   * Finds a valid chain.
   *
   * @param shown the leaf, then the other certificates that were sent
   * @param trusted CAs, or the leaf itself
   * @return the chain from the leaf to the trusted certificate
   * @throws CertificateException with the reason why there is none
   */
  public static List<X509Certificate> verify(
      List<X509Certificate> shown, List<X509Certificate> trusted, Purpose purpose, Instant now)
      throws CertificateException {
    X509Certificate leaf = shown.get(0);
    checkDates(leaf, now);
    CertificateChains search = new CertificateChains(shown, trusted, purpose, now);
    if (search.reachesTrustThrough(leaf)) {
      return List.copyOf(search.chain);
    }
    throw search.firstRefusal != null
        ? search.firstRefusal
        : new CertificateException(fault(shown, trusted, now));
  }

  /** Appends a certificate to the chain, and removes it again unless a valid chain results. */
  private boolean reachesTrustThrough(X509Certificate certificate) {
    chain.add(certificate);
    try {
      if (chain.size() > 1) {
        checkAuthority(certificate, chain.size() - 2);
      }
      if (trusted.contains(certificate)) {
        checkCompleteChain();
        return true;
      }
      for (X509Certificate issuer : named(certificate, trusted, shown)) {
        if (chain.contains(issuer) || !isValid(issuer, now)) {
          continue;
        }
        if (++signatureChecks > SIGNATURE_CHECKS_MAX) {
          throw new CertificateException("x509: too many possible issuers of " + name(certificate));
        }
        Keys.whyUnusable(issuer.getPublicKey())
            .ifPresent(
                why -> refuse(new CertificateException("x509: " + name(issuer) + ": " + why)));
        if (hasSigned(issuer, certificate) && reachesTrustThrough(issuer)) {
          return true;
        }
      }
    } catch (CertificateException refusal) {
      refuse(refusal);
    }
    chain.remove(chain.size() - 1);
    return false;
  }

  private void refuse(CertificateException refusal) {
    firstRefusal = firstRefusal == null ? refusal : firstRefusal;
  }

  /** The certificates whose subject is the issuer of the child. */
  private static List<X509Certificate> named(
      X509Certificate child, List<X509Certificate> trusted, List<X509Certificate> shown) {
    return Stream.concat(trusted.stream(), shown.stream())
        .filter(issuer -> issuer.getSubjectX500Principal().equals(child.getIssuerX500Principal()))
        .distinct()
        .toList();
  }

  private void checkAuthority(X509Certificate authority, int intermediatesBelow)
      throws CertificateException {
    // Certificates before version 3 have no extensions that could mark them as a CA.
    if (authority.getVersion() < 3 && trusted.contains(authority)) {
      return;
    }
    if (authority.getBasicConstraints() < 0 || !maySignCertificates(authority)) {
      throw new CertificateException(
          "x509: certificate is not authorized to sign other certificates: " + name(authority));
    }
    if (intermediatesBelow > authority.getBasicConstraints()) {
      throw new CertificateException(
          "x509: too many intermediates for path length constraint: "
              + name(authority)
              + " allows "
              + authority.getBasicConstraints());
    }
  }

  /** A key usage without any bit restricts nothing, and a malformed one allows nothing. */
  private static boolean maySignCertificates(X509Certificate authority) {
    boolean[] usage = authority.getKeyUsage();
    return usage == null
        ? authority.getExtensionValue(KEY_USAGE) == null
        : usage[KEY_CERT_SIGN] || IntStream.range(0, usage.length).noneMatch(bit -> usage[bit]);
  }

  private void checkCompleteChain() throws CertificateException {
    for (X509Certificate issued : chain.subList(0, chain.size() - 1)) {
      checkCriticalExtensions(issued);
    }
    int validated = 0;
    for (int i = 0; i < chain.size(); i++) {
      X509Certificate certificate = chain.get(i);
      checkPurpose(certificate, purpose);
      for (X509Certificate below : chain.subList(0, i)) {
        checkNames(certificate, below);
      }
      // The JDK gets a CA with name constraints as an anchor, so that it does not apply them again.
      if (i > 0 && (i == chain.size() - 1 || NameConstraints.arePresent(certificate))) {
        validate(chain.subList(validated, i), certificate);
        validated = i;
      }
    }
  }

  private static void checkCriticalExtensions(X509Certificate certificate)
      throws CertificateException {
    Set<String> critical = certificate.getCriticalExtensionOIDs();
    for (String extension : critical == null ? Set.<String>of() : critical) {
      if (!KNOWN_EXTENSIONS.contains(extension)) {
        throw new CertificateException(
            "x509: unhandled critical extension " + quoted(extension) + ": " + name(certificate));
      }
    }
  }

  /** Whether a verified chain has a key or a signature, such as SHA-1, that Go would refuse. */
  static boolean hasLegacyAlgorithms(List<X509Certificate> chain) {
    return !chain.stream().map(X509Certificate::getPublicKey).allMatch(CertificateChains::isCurrent)
        || !chain.subList(0, chain.size() - 1).stream()
            .map(X509Certificate::getSigAlgName)
            .allMatch(CURRENT_SIGNATURES.asMatchPredicate());
  }

  private static boolean isCurrent(PublicKey key) {
    return key instanceof RSAKey rsa
        ? rsa.getModulus().bitLength() >= RSA_BITS_MIN
        : key instanceof EdECKey || (key instanceof ECKey && Keys.whyUnusable(key).isEmpty());
  }

  private static boolean restrictsPolicies(X509Certificate certificate) {
    return certificate.getExtensionValue(POLICY_CONSTRAINTS) != null
        || certificate.getExtensionValue(POLICY_MAPPINGS) != null;
  }

  private static void checkNames(X509Certificate authority, X509Certificate issued)
      throws CertificateException {
    try {
      NameConstraints.check(authority, issued);
    } catch (CertificateException e) {
      throw new CertificateException(
          "x509: a root or intermediate certificate is not authorized to sign for this name: "
              + e.getMessage()
              + " ("
              + name(issued)
              + " under the CA "
              + name(authority)
              + ")",
          e);
    }
  }

  /**
   * Asks the JDK, which also refuses much that Go accepts, such as key identifiers that differ. Its
   * refusal counts if an algorithm is disabled in this JVM, and always if the chain has something
   * that only the JDK checks.
   */
  private void validate(List<X509Certificate> path, X509Certificate anchor)
      throws CertificateException {
    try {
      PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(anchor, null)));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      parameters.setDate(Date.from(now));
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    } catch (GeneralSecurityException e) {
      boolean disabled =
          e instanceof CertPathValidatorException refusal
              && refusal.getReason() == BasicReason.ALGORITHM_CONSTRAINED;
      if (disabled
          || hasLegacyAlgorithms(chain)
          || path.stream().anyMatch(CertificateChains::restrictsPolicies)) {
        throw new CertificateException("x509: " + e.getMessage() + ": " + name(path.get(0)), e);
      }
    }
  }

  private static boolean isValid(X509Certificate certificate, Instant now) {
    return !now.isBefore(certificate.getNotBefore().toInstant())
        && !now.isAfter(certificate.getNotAfter().toInstant());
  }

  /** Refuses a certificate that has expired or is not valid yet. */
  public static void checkDates(X509Certificate certificate, Instant now)
      throws CertificateException {
    if (!isValid(certificate, now)) {
      throw new CertificateException(outOfTime(certificate, now));
    }
  }

  private static String outOfTime(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    String when =
        now.isBefore(from)
            ? " is valid from " + from
            : " was valid until " + certificate.getNotAfter().toInstant();
    return "x509: certificate has expired or is not yet valid: " + name(certificate) + when;
  }

  /**
   * Checks the extended key usage. A CA that lists usages restricts the certificates below it to
   * them.
   */
  private static void checkPurpose(X509Certificate certificate, Purpose purpose)
      throws CertificateException {
    try {
      List<String> purposes = certificate.getExtendedKeyUsage();
      if (purposes == null && certificate.getExtensionValue(EXTENDED_KEY_USAGE) != null) {
        throw new CertificateParsingException("the extension is malformed");
      }
      if (purposes != null
          && !purposes.isEmpty()
          && !purposes.contains(ANY_PURPOSE)
          && !purposes.contains(purpose.identifier)) {
        throw new CertificateException(
            "x509: certificate specifies an incompatible key usage: "
                + name(certificate)
                + " is not for "
                + purpose.text);
      }
    } catch (CertificateParsingException e) {
      throw new CertificateException(
          "x509: invalid extended key usages of " + name(certificate), e);
    }
  }

  /**
   * Explains why there is no valid chain, by naming the first certificate whose issuer is missing
   * or not valid.
   */
  private static String fault(
      List<X509Certificate> shown, List<X509Certificate> trusted, Instant now) {
    X509Certificate last = shown.get(0);
    for (int step = 0; step <= shown.size(); step++) {
      X509Certificate child = last;
      List<X509Certificate> named = named(child, trusted, shown);
      X509Certificate issuer =
          named.stream().filter(candidate -> hasSigned(candidate, child)).findFirst().orElse(null);
      if (issuer == null || (issuer.equals(child) && !trusted.contains(child))) {
        String hint =
            issuer == null && !named.isEmpty()
                ? "; a CA with this name is known, but it has a different key"
                : "";
        return "x509: certificate signed by unknown authority: "
            + name(child)
            + " was issued by "
            + quoted(child.getIssuerX500Principal().getName())
            + hint;
      }
      if (!isValid(issuer, now)) {
        return outOfTime(issuer, now);
      }
      last = issuer;
      if (trusted.contains(issuer)) {
        break;
      }
    }
    return "x509: no valid chain to a trusted CA: " + name(last);
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static String name(X509Certificate certificate) {
    return quoted(certificate.getSubjectX500Principal().getName());
  }

  static String quoted(String name) {
    return "\""
        + (name.length() > NAME_CHARS_MAX ? name.substring(0, NAME_CHARS_MAX) + "…" : name)
        + "\"";
  }
}
