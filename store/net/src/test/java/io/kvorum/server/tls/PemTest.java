package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.kvorum.client.x509.Der;
import io.kvorum.client.x509.Keys;
import io.kvorum.client.x509.PemFile;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the parser of certificate and key files. {@link PemFuzzTest} damages them at random. */
class PemTest {
  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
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

  /** Any client can send such a certificate in its handshake. */
  @Test
  void aVeryLongIdentifierOfAnExtensionIsNotDecoded() throws Exception {
    byte[] identifier = new byte[30_000];
    Arrays.fill(identifier, (byte) 0xff);
    byte[] extension =
        Der.sequence(Der.element(Der.OBJECT_IDENTIFIER, identifier), Der.element(Der.OCTET_STRING));
    byte[] valid = new Authority("ca").certificate.getEncoded();
    List<Der.Element> parts = Der.elements(valid).getFirst().inside();
    byte[][] fields =
        parts.getFirst().inside().stream().map(Der.Element::encoded).toArray(byte[][]::new);
    fields[fields.length - 1] = Der.element(Der.field(3, true), Der.sequence(extension));
    byte[] der = Der.sequence(Der.sequence(fields), parts.get(1).encoded(), parts.get(2).encoded());
    PemFile file = new PemFile("f", ascii(PemFile.encode("CERTIFICATE", der)));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    assertThatThrownBy(file::certificates).hasMessageContaining("cannot parse certificate");

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(32 << 20);
  }
}
