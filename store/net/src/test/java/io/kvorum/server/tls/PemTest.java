package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.x509.Der;
import io.kvorum.client.x509.Keys;
import io.kvorum.client.x509.PemFile;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fuzzes the parser of certificate and key files, both in the PEM text and inside its blocks. */
class PemTest {
  private static final int TRIES = 250;

  private final Authority authority = new Authority("test");
  private final Authority.Issued issued = authority.issue("m1", "m1.example.com", "10.0.0.1");

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static int refused(byte[] sample, Fuzz.Parser parser) throws InterruptedException {
    return Fuzz.of(TRIES, List.of(sample)).refusedWith(IOException.class).run(parser);
  }

  private static byte[] block(String kind, byte[] der) {
    return ascii(PemFile.encode(kind, der));
  }

  @Test
  @SmallHeap
  void certificates() throws Exception {
    String chain = Authority.pem(issued.certificate()) + Authority.pem(authority.certificate);
    assertThat(refused(ascii(chain), text -> new PemFile("f", text).certificates())).isPositive();
    Fuzz.Parser inside = bytes -> new PemFile("f", block("CERTIFICATE", bytes)).certificates();
    assertThat(refused(issued.certificate().getEncoded(), inside)).isPositive();
  }

  @Test
  @SmallHeap
  void private_keys() throws Exception {
    byte[] text = ascii(Authority.pem(issued.key()));
    assertThat(refused(text, bytes -> new PemFile("f", bytes).privateKey())).isPositive();
    byte[] der = issued.key().getEncoded();
    Fuzz.Parser inside = bytes -> new PemFile("f", block("PRIVATE KEY", bytes)).privateKey();
    assertThat(refused(der, inside)).isPositive();
    // PKCS #8 wraps the SEC 1 form, and names the curve outside of it.
    List<Der.Element> parts = Der.elements(der).getFirst().inside();
    byte[] curve = Der.elements(parts.get(1).content()).get(1).content();
    byte[] named = Der.element(Der.field(0, true), Der.element(Der.OBJECT_IDENTIFIER, curve));
    byte[] key = Der.elements(parts.get(2).content()).getFirst().inside().get(1).content();
    byte[] one = Der.integer(BigInteger.ONE);
    byte[] sec1 = Der.sequence(one, Der.element(Der.OCTET_STRING, key), named);
    Fuzz.Parser older = bytes -> new PemFile("f", block("EC PRIVATE KEY", bytes)).privateKey();
    assertThat(refused(sec1, older)).isPositive();
  }

  @Test
  @SmallHeap
  void damagedKeysOfTokensAreReadOrRefused() throws Exception {
    for (String algorithm : List.of("EC", "Ed25519", "RSA")) {
      KeyPair keys = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
      byte[] open = keys.getPublic().getEncoded();
      Fuzz.Parser text = bytes -> new PemFile("f", bytes).publicKey();
      assertThat(refused(block("PUBLIC KEY", open), text)).isPositive();
      Fuzz.Parser inside = der -> new PemFile("f", block("PUBLIC KEY", der)).publicKey();
      assertThat(refused(open, inside)).isPositive();
      Fuzz.Parser secret = der -> new PemFile("f", block("PRIVATE KEY", der)).privateKey();
      assertThat(refused(keys.getPrivate().getEncoded(), secret)).isPositive();
    }
  }

  @Test
  void aBlockThatIsNotBase64IsCalledDamaged() {
    assertThatThrownBy(() ->
            new PemFile("f", ascii("-----BEGIN CERTIFICATE-----\nA\n-----END CERTIFICATE-----"))
                .certificates())
        .hasMessageEndingWith("[damaged CERTIFICATE]");
  }

  @Test
  void thePublicKeyFollowsFromThePrivateKeyOnEveryCurve() throws Exception {
    SecureRandom random = SecureRandom.getInstance("SHA1PRNG");
    random.setSeed(1);
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    for (int bits : List.of(256, 256, 256, 256, 384, 384, 521, 521)) {
      generator.initialize(bits, random);
      KeyPair keys = generator.generateKeyPair();
      assertThat(Keys.whyUnusable(keys.getPrivate())).isEmpty();
      assertThat(Keys.publicKeyOf(keys.getPrivate())).isEqualTo(keys.getPublic());
    }
  }

  @Test
  @Timeout(30)
  void manyBlocksWithoutAnEndAreRefusedQuickly() {
    byte[] text = ascii("-----BEGIN CERTIFICATE-----\n".repeat(140_000));
    assertThatThrownBy(() -> new PemFile("f", text).certificates()).isInstanceOf(IOException.class);
  }

  @Test
  void revocation_lists() throws Exception {
    byte[] der = authority.revoke(issued.certificate());
    assertThat(refused(der, bytes -> new PemFile("f", bytes).revokedSerials())).isPositive();
    byte[] text = block("X509 CRL", der);
    assertThat(refused(text, bytes -> new PemFile("f", bytes).revokedSerials())).isPositive();
  }
}
