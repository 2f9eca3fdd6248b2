package io.kvorum.server.process.crypto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Compares the provider, with the x86-64 library of its jar behind it, to the JDK alone. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class FastSignaturesTest {
  private static final byte[] DATA = new byte[130];

  private int loads;
  private final Provider fast = warm(Optional.of(AmazonCorrettoCryptoProvider.INSTANCE));

  private Provider warm(Optional<Provider> library) {
    Provider provider =
        new FastSignatures(() -> {
          loads++;
          return library;
        });
    try {
      KeyPair keys = ec("secp256r1");
      int before = loads;
      for (int i = 0; i < FastSignatures.SIGNATURES_BEFORE_LOADING; i++) {
        signature(provider, keys).initVerify(keys.getPublic());
      }
      assertThat(loads).isEqualTo(before);
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
    return provider;
  }

  private static KeyPair keys(String type, AlgorithmParameterSpec spec)
      throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
    generator.initialize(spec);
    return generator.generateKeyPair();
  }

  private static KeyPair ec(String curve) throws GeneralSecurityException {
    return keys("EC", new ECGenParameterSpec(curve));
  }

  private static KeyPair rsa(String type, BigInteger exponent) throws GeneralSecurityException {
    return keys(type, new RSAKeyGenParameterSpec(1024, exponent));
  }

  /** Without a provider, this is the JDK's. */
  private static Signature signature(Provider provider, KeyPair keys)
      throws GeneralSecurityException {
    boolean ec = keys.getPublic().getAlgorithm().equals("EC");
    String algorithm = ec ? "SHA256withECDSA" : "RSASSA-PSS";
    Signature signature =
        provider == null
            ? Signature.getInstance(algorithm)
            : Signature.getInstance(algorithm, provider);
    if (!ec) {
      signature.setParameter(
          new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1));
    }
    return signature;
  }

  private static byte[] sign(Provider provider, KeyPair keys) throws GeneralSecurityException {
    Signature signer = signature(provider, keys);
    signer.initSign(keys.getPrivate());
    signer.update(DATA);
    return signer.sign();
  }

  private static boolean verifies(Provider provider, KeyPair keys, byte[] signed)
      throws GeneralSecurityException {
    Signature verifier = signature(provider, keys);
    verifier.initVerify(keys.getPublic());
    verifier.update(DATA);
    try {
      return verifier.verify(signed);
    } catch (SignatureException malformed) {
      return false;
    }
  }

  private static void assertAgreesWithTheJdk(Provider provider, KeyPair keys)
      throws GeneralSecurityException {
    assertThat(verifies(null, keys, sign(provider, keys))).isTrue();
    assertThat(verifies(null, keys, sign(provider, keys))).as("with the converted key").isTrue();
    byte[] signed = sign(null, keys);
    assertThat(verifies(provider, keys, signed)).isTrue();
    for (int at = 0; at < signed.length; at += 5) {
      byte[] damaged = signed.clone();
      damaged[at] ^= 0x10;
      assertThat(verifies(provider, keys, damaged)).isFalse();
      assertThat(verifies(provider, keys, Arrays.copyOf(signed, at))).isFalse();
    }
  }

  @Test
  void rsaAndP256UseTheLibrary() throws Exception {
    AmazonCorrettoCryptoProvider.INSTANCE.assertHealthy();
    for (KeyPair keys : List.of(ec("secp256r1"), rsa("RSA", RSAKeyGenParameterSpec.F4))) {
      loads = 0;
      assertAgreesWithTheJdk(fast, keys);
      assertThat(loads).isPositive();
    }
  }

  @Test
  void otherKeysStayWithTheJdk() throws Exception {
    assertAgreesWithTheJdk(fast, ec("secp384r1"));
    assertAgreesWithTheJdk(fast, rsa("RSASSA-PSS", RSAKeyGenParameterSpec.F4));
    assertThat(loads).isZero();
  }

  @Test
  void aKeyThatOnlyTheJdkAcceptsStillWorks() throws Exception {
    assertAgreesWithTheJdk(fast, rsa("RSA", BigInteger.ONE.shiftLeft(40).add(BigInteger.ONE)));
  }

  @Test
  void aKeyOfAnotherTypeIsRefused() throws Exception {
    Signature ecdsa = signature(fast, ec("secp256r1"));
    KeyPair keys = rsa("RSA", RSAKeyGenParameterSpec.F4);
    assertThatThrownBy(() -> ecdsa.initSign(keys.getPrivate()))
        .isInstanceOf(InvalidKeyException.class);
  }

  @Test
  void withoutTheLibraryTheJdkSigns() throws Exception {
    assertAgreesWithTheJdk(warm(Optional.empty()), ec("secp256r1"));
  }
}
