package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.x509.Der;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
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
    return Fuzz.of(TRIES, List.of(sample)).refusedWith(TlsException.class).run(parser);
  }

  private static byte[] block(String kind, byte[] der) {
    return ascii(Pem.block(kind, der));
  }

  @Test
  @SmallHeap
  void certificates() throws Exception {
    String chain = Authority.pem(issued.certificate()) + Authority.pem(authority.certificate);
    assertThat(refused(ascii(chain), text -> Pem.certificates("f", text))).isPositive();
    Fuzz.Parser inside = bytes -> Pem.certificates("f", block("CERTIFICATE", bytes));
    assertThat(refused(issued.certificate().getEncoded(), inside)).isPositive();
  }

  @Test
  @SmallHeap
  void private_keys() throws Exception {
    byte[] text = ascii(Authority.pem(issued.key()));
    assertThat(refused(text, bytes -> Pem.privateKey("f", bytes))).isPositive();
    byte[] der = issued.key().getEncoded();
    Fuzz.Parser inside = bytes -> Pem.privateKey("f", block("PRIVATE KEY", bytes));
    assertThat(refused(der, inside)).isPositive();
    // PKCS #8 wraps the SEC 1 form, and names the curve outside of it.
    List<Der.Element> parts = Der.elements(der).getFirst().inside();
    byte[] curve = Der.elements(parts.get(1).content()).get(1).content();
    byte[] named = Der.element(Der.field(0, true), Der.element(Der.OBJECT_IDENTIFIER, curve));
    byte[] key = Der.elements(parts.get(2).content()).getFirst().inside().get(1).content();
    byte[] one = Der.integer(BigInteger.ONE);
    byte[] sec1 = Der.sequence(one, Der.element(Der.OCTET_STRING, key), named);
    Fuzz.Parser older = bytes -> Pem.privateKey("f", block("EC PRIVATE KEY", bytes));
    assertThat(refused(sec1, older)).isPositive();
  }

  @Test
  @Timeout(30)
  void manyBlocksWithoutAnEndAreRefusedQuickly() {
    byte[] text = ascii("-----BEGIN CERTIFICATE-----\n".repeat(140_000));
    assertThatThrownBy(() -> Pem.certificates("f", text)).isInstanceOf(TlsException.class);
  }

  @Test
  void revocation_lists() throws Exception {
    byte[] der = authority.revoke(issued.certificate());
    assertThat(refused(der, bytes -> Pem.revocations("f", bytes))).isPositive();
    byte[] text = block("X509 CRL", der);
    assertThat(refused(text, bytes -> Pem.revocations("f", bytes))).isPositive();
  }
}
