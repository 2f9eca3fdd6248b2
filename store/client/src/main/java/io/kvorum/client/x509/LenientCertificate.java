package io.kvorum.client.x509;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate that Go parses and the JDK does not: its subject or issuer is empty, or a critical
 * extension has content that the JDK rejects, such as a URI without a scheme.
 *
 * <p>The JDK parses a copy that has placeholders for empty names and no critical flags. The names,
 * the flags and the bytes that the signature covers always come from the original.
 */
final class LenientCertificate extends X509Certificate {
  private static final int EXTENSIONS = Der.field(3, true);

  private final byte[] encoded;
  private final X500Principal issuer;
  private final X500Principal subject;
  private final Set<String> critical = new HashSet<>();
  private final Set<String> nonCritical = new HashSet<>();
  private final X509Certificate copy;

  private LenientCertificate(byte[] encoded, CertificateFactory jdk) throws CertificateException {
    this.encoded = encoded;
    CertificateFields fields = CertificateFields.of(encoded);
    issuer = new X500Principal(fields.issuer().encoded());
    subject = new X500Principal(fields.subject().encoded());
    byte[][] signed = new byte[fields.all().size()][];
    for (int i = 0; i < signed.length; i++) {
      Der.Element field = fields.all().get(i);
      boolean isName = i == fields.issuerIndex() || i == fields.subjectIndex();
      if (isName && field.content().length == 0) {
        signed[i] = new X500Principal("CN=empty").getEncoded();
      } else {
        signed[i] = field.tag() == EXTENSIONS ? withoutCriticalFlags(field) : field.encoded();
      }
    }
    List<Der.Element> parts = Der.elements(encoded).get(0).inside();
    copy =
        strict(
            Der.sequence(Der.sequence(signed), parts.get(1).encoded(), parts.get(2).encoded()),
            jdk);
  }

  /** Parses exactly one certificate. It is the JDK's own unless the JDK refuses it. */
  static X509Certificate parse(byte[] der) throws CertificateException {
    return parse(der, CertificateFactory.getInstance("X.509"));
  }

  static X509Certificate parse(byte[] der, CertificateFactory jdk) throws CertificateException {
    try {
      List<Der.Element> whole = Der.elements(der);
      if (whole.size() != 1 || whole.get(0).tag() != Der.SEQUENCE) {
        throw new CertificateException("x509: malformed certificate");
      }
      try {
        return strict(der, jdk);
      } catch (CertificateException refused) {
        return new LenientCertificate(der, jdk);
      }
    } catch (RuntimeException malformed) {
      // The JDK's parser also throws unchecked exceptions of several kinds.
      throw new CertificateException("x509: malformed certificate", malformed);
    }
  }

  private static X509Certificate strict(byte[] der, CertificateFactory jdk)
      throws CertificateException {
    return (X509Certificate) jdk.generateCertificate(new ByteArrayInputStream(der));
  }

  /** Also notes which extensions are critical. */
  private byte[] withoutCriticalFlags(Der.Element field) {
    List<Der.Element> extensions = field.inside().get(0).inside();
    byte[][] plain = new byte[extensions.size()][];
    for (int i = 0; i < plain.length; i++) {
      List<Der.Element> parts = extensions.get(i).inside();
      String identifier = Der.dotted(parts.get(0).content());
      if (critical.contains(identifier) || nonCritical.contains(identifier)) {
        throw new IllegalArgumentException("the extension " + identifier + " is repeated");
      }
      boolean flagged = parts.size() > 2 && parts.get(1).content()[0] != 0;
      (flagged ? critical : nonCritical).add(identifier);
      plain[i] = Der.sequence(parts.get(0).encoded(), parts.get(parts.size() - 1).encoded());
    }
    return Der.element(EXTENSIONS, Der.sequence(plain));
  }

  @Override
  public void verify(PublicKey key)
      throws NoSuchAlgorithmException, InvalidKeyException, SignatureException {
    verify(key, Signature.getInstance(getSigAlgName()));
  }

  @Override
  public void verify(PublicKey key, String provider)
      throws NoSuchAlgorithmException,
          InvalidKeyException,
          NoSuchProviderException,
          SignatureException {
    verify(key, Signature.getInstance(getSigAlgName(), provider));
  }

  private void verify(PublicKey key, Signature signature)
      throws InvalidKeyException, SignatureException {
    if (getSigAlgName().equals("RSASSA-PSS")) {
      try {
        AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
        parameters.init(Objects.requireNonNullElse(getSigAlgParams(), new byte[0]));
        signature.setParameter(parameters.getParameterSpec(PSSParameterSpec.class));
      } catch (GeneralSecurityException | IOException malformed) {
        throw new SignatureException("the signature has invalid parameters", malformed);
      }
    }
    signature.initVerify(key);
    signature.update(getTBSCertificate());
    if (!signature.verify(getSignature())) {
      throw new SignatureException("the signature does not match");
    }
  }

  @Override
  public byte[] getEncoded() {
    return encoded.clone();
  }

  @Override
  public byte[] getTBSCertificate() {
    return Der.elements(encoded).get(0).inside().get(0).encoded();
  }

  @Override
  public X500Principal getIssuerX500Principal() {
    return issuer;
  }

  @Override
  public X500Principal getSubjectX500Principal() {
    return subject;
  }

  @Override
  @SuppressWarnings("deprecation") // X509Certificate requires this method.
  public Principal getIssuerDN() {
    return issuer;
  }

  @Override
  @SuppressWarnings("deprecation") // X509Certificate requires this method.
  public Principal getSubjectDN() {
    return subject;
  }

  @Override
  public Set<String> getCriticalExtensionOIDs() {
    return new HashSet<>(critical);
  }

  @Override
  public Set<String> getNonCriticalExtensionOIDs() {
    return new HashSet<>(nonCritical);
  }

  @Override
  public boolean hasUnsupportedCriticalExtension() {
    return !CertificateChains.KNOWN_EXTENSIONS.containsAll(critical);
  }

  @Override
  public String toString() {
    return "certificate of \"" + subject.getName() + "\", issued by \"" + issuer.getName() + "\"";
  }

  @Override
  public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
    copy.checkValidity();
  }

  @Override
  public void checkValidity(Date date)
      throws CertificateExpiredException, CertificateNotYetValidException {
    copy.checkValidity(date);
  }

  @Override
  public List<String> getExtendedKeyUsage() throws CertificateParsingException {
    return copy.getExtendedKeyUsage();
  }

  @Override
  public byte[] getExtensionValue(String identifier) {
    return copy.getExtensionValue(identifier);
  }

  @Override
  public PublicKey getPublicKey() {
    return copy.getPublicKey();
  }

  @Override
  public int getVersion() {
    return copy.getVersion();
  }

  @Override
  public BigInteger getSerialNumber() {
    return copy.getSerialNumber();
  }

  @Override
  public Date getNotBefore() {
    return copy.getNotBefore();
  }

  @Override
  public Date getNotAfter() {
    return copy.getNotAfter();
  }

  @Override
  public byte[] getSignature() {
    return copy.getSignature();
  }

  @Override
  public String getSigAlgName() {
    return copy.getSigAlgName();
  }

  @Override
  public String getSigAlgOID() {
    return copy.getSigAlgOID();
  }

  @Override
  public byte[] getSigAlgParams() {
    return copy.getSigAlgParams();
  }

  @Override
  public boolean[] getIssuerUniqueID() {
    return copy.getIssuerUniqueID();
  }

  @Override
  public boolean[] getSubjectUniqueID() {
    return copy.getSubjectUniqueID();
  }

  @Override
  public boolean[] getKeyUsage() {
    return copy.getKeyUsage();
  }

  @Override
  public int getBasicConstraints() {
    return copy.getBasicConstraints();
  }
}
