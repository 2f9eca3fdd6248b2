package io.kvorum.server.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Fuzzes the parser of JWT key files. */
class PemKeysTest {
  private static final int TRIES = 300;

  private static byte[] block(String kind, byte[] der) {
    String content = Base64.getMimeEncoder().encodeToString(der);
    String frame = "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n";
    return frame.formatted(kind, content).getBytes(US_ASCII);
  }

  private static int refused(byte[] sample, Fuzz.Parser parser) throws InterruptedException {
    return Fuzz.of(TRIES, List.of(sample)).refusedWith(GeneralSecurityException.class).run(parser);
  }

  @Test
  @SmallHeap
  void what_was_damaged_is_read_or_refused() throws Exception {
    for (String family : List.of("EC", "Ed25519")) {
      KeyPair keys = KeyPairGenerator.getInstance(family).generateKeyPair();
      byte[] secret = keys.getPrivate().getEncoded();
      byte[] open = keys.getPublic().getEncoded();
      Fuzz.Parser secretText = text -> PemKeys.privateKey(text, family);
      Fuzz.Parser openText = text -> PemKeys.publicKey(text, family);
      Fuzz.Parser secretInside = der -> PemKeys.privateKey(block("PRIVATE KEY", der), family);
      Fuzz.Parser openInside = der -> PemKeys.publicKey(block("PUBLIC KEY", der), family);
      assertThat(refused(block("PRIVATE KEY", secret), secretText)).isPositive();
      assertThat(refused(block("PUBLIC KEY", open), openText)).isPositive();
      assertThat(refused(secret, secretInside)).isPositive();
      assertThat(refused(open, openInside)).isPositive();
    }
  }

  @Test
  void a_block_that_is_no_base64_is_said_to_be_none() {
    byte[] file = "-----BEGIN PUBLIC KEY-----\nA\n-----END PUBLIC KEY-----\n".getBytes(US_ASCII);
    assertThatThrownBy(() -> PemKeys.publicKey(file, "EC"))
        .isInstanceOf(GeneralSecurityException.class)
        .hasMessage("the block PUBLIC KEY is not base64");
  }
}
