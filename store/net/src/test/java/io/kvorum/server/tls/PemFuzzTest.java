package io.kvorum.server.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.x509.CertificateChains;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.client.x509.Der;
import io.kvorum.client.x509.Keys;
import io.kvorum.client.x509.PemFile;
import io.kvorum.client.x509.SubjectNames;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import io.kvorum.server.tls.TestCertificate.Recipe;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes the parsers of certificate and key files, both in the PEM text and inside its blocks. The
 * first byte of an input says what it contains, and the second whether it is text or DER.
 */
class PemFuzzTest {
  private static final int HEADER_BYTES = 2;

  private enum Content {
    AUTHORITY("CERTIFICATE"),
    LEAF("CERTIFICATE"),
    PRIVATE_KEY("PRIVATE KEY"),
    PUBLIC_KEY("PUBLIC KEY"),
    REVOCATION_LIST("X509 CRL");

    private final String label;

    Content(String label) {
      this.label = label;
    }
  }

  /** A short RSA key makes the fastest signatures. */
  private final KeyPair rsa = Authority.keys("RSA", 1024);

  private final TestCertificate authority =
      authority()
          .permits("example.com", "10.0.0.0/8", "email:example.com", "uri:.example.com", "dn:O=a")
          .selfSigned();
  private final TestCertificate leaf = leaf("O=a,CN=m1");
  private final List<byte[]> samples = new ArrayList<>();
  private final Set<Content> refused = EnumSet.noneOf(Content.class);

  private Recipe authority() {
    return new Recipe("CN=ca").keys(rsa).authority(1);
  }

  private TestCertificate leaf(String subject) {
    return new Recipe(subject)
        .purposes(KeyPurposeId.id_kp_serverAuth)
        .names("*.example.com", "10.0.0.1", "email:a@example.com", "uri:https://a.example.com:1/")
        .by(authority);
  }

  @Test
  @SmallHeap
  void aDamagedFileIsReadOrRefused() throws Exception {
    addCertificates();
    addKeys();
    Fuzz.of(800, samples).refusedWith(IOException.class).run(this::parse);
    assertThat(refused).containsExactly(Content.values());
  }

  private void addCertificates() throws Exception {
    add(Content.AUTHORITY, authority.certificate().getEncoded());
    Recipe excluding = authority().excludes("a.b.example.com", "email:b@example.com", "dn:O=b");
    add(Content.AUTHORITY, excluding.selfSigned().certificate().getEncoded());
    add(Content.LEAF, leaf.certificate().getEncoded());
    add(Content.LEAF, leaf("").certificate().getEncoded());
    String chain = Authority.pem(leaf.certificate()) + Authority.pem(authority.certificate());
    samples.add(input(Content.LEAF, true, chain.getBytes(US_ASCII)));
    byte[] revocations = new Authority("ca").revoke(leaf.certificate());
    add(Content.REVOCATION_LIST, revocations);
    samples.add(input(Content.REVOCATION_LIST, true, revocations));
  }

  private void addKeys() throws GeneralSecurityException {
    KeyPair ec = leaf.keys();
    for (KeyPair keys : List.of(ec, rsa, KeyPairGenerator.getInstance("Ed25519").genKeyPair())) {
      add(Content.PRIVATE_KEY, keys.getPrivate().getEncoded());
      add(Content.PUBLIC_KEY, keys.getPublic().getEncoded());
    }
    // PKCS #8 wraps the SEC 1 form, and names the curve outside of it.
    List<Der.Element> parts = Der.elements(ec.getPrivate().getEncoded()).getFirst().inside();
    byte[] curve = Der.element(Der.field(0, true), parts.get(1).inside().get(1).encoded());
    byte[] key = parts.get(2).inside().getFirst().inside().get(1).encoded();
    add(Content.PRIVATE_KEY, Der.sequence(Der.integer(BigInteger.ONE), key, curve));
  }

  private void add(Content content, byte[] der) {
    samples.add(input(content, false, der));
    samples.add(input(content, true, block(content, der)));
  }

  private static byte[] block(Content content, byte[] der) {
    return PemFile.encode(content.label, der).getBytes(US_ASCII);
  }

  private static byte[] input(Content content, boolean wholeFile, byte[] body) {
    byte[] input = new byte[HEADER_BYTES + body.length];
    input[0] = (byte) List.of(Content.values()).indexOf(content);
    input[1] = (byte) (wholeFile ? 1 : 0);
    System.arraycopy(body, 0, input, HEADER_BYTES, body.length);
    return input;
  }

  private void parse(byte[] input) throws IOException, GeneralSecurityException {
    if (input.length < HEADER_BYTES) {
      return;
    }
    Content content = Content.values()[Math.floorMod(input[0], Content.values().length)];
    byte[] body = Arrays.copyOfRange(input, HEADER_BYTES, input.length);
    PemFile file = new PemFile("f", input[1] == 0 ? block(content, body) : body);
    try {
      switch (content) {
        case AUTHORITY -> verify(List.of(leaf.certificate()), file.certificates());
        case LEAF -> verifyLeaf(file.certificates());
        case PRIVATE_KEY -> use(file.privateKey());
        case PUBLIC_KEY -> Keys.match(leaf.keys().getPrivate(), file.publicKey());
        case REVOCATION_LIST -> file.revokedSerials();
      }
    } catch (IOException refusal) {
      refused.add(content);
      throw refusal;
    }
  }

  /** Signs the damaged certificate again, because its names are checked only after that. */
  private void verifyLeaf(List<X509Certificate> chain)
      throws IOException, GeneralSecurityException {
    SubjectNames.of(chain.getFirst()).refusal("m1.example.com");
    verify(chain, List.of(authority.certificate()));
    List<Der.Element> parts = Der.elements(chain.getFirst().getEncoded()).getFirst().inside();
    Signature signature = Signature.getInstance("SHA256withRSA");
    signature.initSign(rsa.getPrivate());
    signature.update(parts.get(0).encoded());
    byte[] signed =
        Der.sequence(parts.get(0).encoded(), parts.get(1).encoded(), Der.bits(signature.sign()));
    PemFile file = new PemFile("f", block(Content.LEAF, signed));
    verify(file.certificates(), List.of(authority.certificate()));
  }

  private static void verify(List<X509Certificate> shown, List<X509Certificate> trusted) {
    try {
      CertificateChains.verify(shown, trusted, Purpose.SERVER, Instant.now());
    } catch (CertificateException untrusted) {
      assertThat(untrusted).hasMessageStartingWith("x509: ");
    }
  }

  /** Does what a member does with the key of its certificate, or with that of its tokens. */
  private void use(PrivateKey key) throws IOException {
    if (Keys.whyUnusable(key).isPresent()) {
      return;
    }
    Keys.match(key, leaf.keys().getPublic());
    try {
      Keys.publicKeyOf(key);
    } catch (GeneralSecurityException unusable) {
      throw new IOException(unusable);
    }
  }
}
