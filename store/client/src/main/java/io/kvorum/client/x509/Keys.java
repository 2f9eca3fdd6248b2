package io.kvorum.client.x509;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.RSAKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.ECFieldFp;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.EllipticCurve;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.crypto.KeyAgreement;

/**
 * Decodes and compares keys. As in Go, the form of a key follows from its content, not its label.
 */
public final class Keys {
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

  /**
   * The first bits of the group orders of P-256, P-384 and P-521, as their sizes are not unique.
   */
  private static final List<String> CURVE_ORDERS =
      List.of(
          "ffffffff00000000ffffffffffffffffbce6", "f".repeat(48) + "c763", "1" + "f".repeat(65));

  private static final byte[] PROBE = {1, 2, 3, 4};

  private Keys() {}

  /** Decodes PKCS #1, PKCS #8 or SEC 1. */
  static PrivateKey privateKey(byte[] der) throws GeneralSecurityException {
    try {
      List<Der.Element> fields = Der.elements(der).get(0).inside();
      return switch (fields.get(1).tag()) {
        case Der.INTEGER -> rsa(fields);
        case Der.OCTET_STRING -> privateKey(PrivateKeyForms.pkcs8("EC PRIVATE KEY", der));
        default -> pkcs8(fields);
      };
    } catch (IllegalArgumentException | IndexOutOfBoundsException | ArithmeticException malformed) {
      throw new InvalidKeySpecException("the private key is malformed", malformed);
    }
  }

  private static PrivateKey pkcs8(List<Der.Element> fields) throws GeneralSecurityException {
    byte[] algorithm = fields.get(1).inside().get(0).encoded();
    if (Arrays.equals(algorithm, Der.objectIdentifier(PrivateKeyForms.RSA))) {
      return rsa(Der.elements(fields.get(2).content()).get(0).inside());
    }
    // Attributes and the public key of version 2 are not needed.
    byte[] plain =
        Der.sequence(
            Der.integer(BigInteger.ZERO), fields.get(1).encoded(), fields.get(2).encoded());
    return decode(factory -> factory.generatePrivate(new PKCS8EncodedKeySpec(plain)));
  }

  /** The JDK reads no key of more than two primes, so their product stands for the second one. */
  private static PrivateKey rsa(List<Der.Element> fields) throws GeneralSecurityException {
    List<BigInteger> numbers =
        fields.stream().limit(9).map(field -> new BigInteger(1, field.content())).toList();
    BigInteger modulus = numbers.get(1);
    BigInteger secret = numbers.get(3);
    BigInteger p = numbers.get(4);
    BigInteger q = modulus.divide(p);
    return KeyFactory.getInstance("RSA")
        .generatePrivate(
            new RSAPrivateCrtKeySpec(
                modulus,
                numbers.get(2),
                secret,
                p,
                q,
                secret.mod(p.subtract(BigInteger.ONE)),
                q.equals(numbers.get(5)) ? secret.mod(q.subtract(BigInteger.ONE)) : secret,
                q.modInverse(p)));
  }

  /** Decodes PKCS #1 or the form that certificates use. */
  static PublicKey publicKey(byte[] der) throws GeneralSecurityException {
    try {
      boolean pkcs1 = Der.elements(der).get(0).inside().get(0).tag() == Der.INTEGER;
      byte[] info = pkcs1 ? PrivateKeyForms.rsaPublicKey(der) : der;
      return decode(factory -> factory.generatePublic(new X509EncodedKeySpec(info)));
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      throw new InvalidKeySpecException("the public key is malformed", malformed);
    }
  }

  private interface Decoder<K> {
    K decode(KeyFactory factory) throws InvalidKeySpecException;
  }

  private static <K> K decode(Decoder<K> decoder) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return decoder.decode(KeyFactory.getInstance(algorithm));
      } catch (InvalidKeySpecException anotherAlgorithm) {
        // The next factory may know it.
      }
    }
    throw new InvalidKeySpecException("the key is not an RSA, EC or EdDSA key");
  }

  /** Returns why the JDK can parse this key but can neither sign nor verify with it. */
  public static Optional<String> whyUnusable(Key key) {
    if (key instanceof ECKey ec
        && CURVE_ORDERS.stream().noneMatch(ec.getParams().getOrder().toString(16)::startsWith)) {
      return Optional.of(
          "Java does not support the key's elliptic curve of "
              + ec.getParams().getCurve().getField().getFieldSize()
              + " bits; use P-256, P-384 or P-521");
    }
    return Optional.empty();
  }

  /** Whether the two keys are a pair. */
  public static boolean match(PrivateKey signing, PublicKey verifying) {
    // An RSA signature would add a tenth of a second to a cold start.
    if (signing instanceof RSAKey own && verifying instanceof RSAKey other) {
      return own.getModulus().equals(other.getModulus());
    }
    try {
      Signature signature =
          Signature.getInstance(
              signing instanceof ECKey ? "SHA256withECDSA" : signing.getAlgorithm());
      signature.initSign(signing);
      signature.update(PROBE);
      byte[] signed = signature.sign();
      signature.initVerify(verifying);
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException differentAlgorithms) {
      return false;
    }
  }

  /** Computes the public key of a private key. */
  public static PublicKey publicKeyOf(PrivateKey key) throws GeneralSecurityException {
    if (key instanceof RSAPrivateCrtKey rsa) {
      return KeyFactory.getInstance("RSA")
          .generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
    }
    if (key instanceof ECPrivateKey ec) {
      return ecPublicKey(ec);
    }
    if (key instanceof EdECPrivateKey edwards && edwards.getBytes().isPresent()) {
      return edwardsPublicKey(edwards);
    }
    throw new InvalidKeySpecException("the public key cannot be derived from the private key");
  }

  /**
   * A key agreement with the curve's generator yields the public x. Two points have that x, and a
   * signature tells them apart. In all supported curves, a square root is the power (p + 1) / 4.
   */
  private static PublicKey ecPublicKey(ECPrivateKey key) throws GeneralSecurityException {
    ECParameterSpec parameters = key.getParams();
    KeyFactory factory = KeyFactory.getInstance("EC");
    KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
    agreement.init(key);
    agreement.doPhase(
        factory.generatePublic(new ECPublicKeySpec(parameters.getGenerator(), parameters)), true);
    BigInteger x = new BigInteger(1, agreement.generateSecret());
    EllipticCurve curve = parameters.getCurve();
    BigInteger p = ((ECFieldFp) curve.getField()).getP();
    BigInteger square = x.pow(3).add(curve.getA().multiply(x)).add(curve.getB());
    BigInteger y = square.modPow(p.add(BigInteger.ONE).shiftRight(2), p);
    PublicKey first = factory.generatePublic(new ECPublicKeySpec(new ECPoint(x, y), parameters));
    return match(key, first)
        ? first
        : factory.generatePublic(new ECPublicKeySpec(new ECPoint(x, p.subtract(y)), parameters));
  }

  /** A generator takes its random bytes as the private key, so it is given those of this key. */
  private static PublicKey edwardsPublicKey(EdECPrivateKey key) throws GeneralSecurityException {
    byte[] secret = key.getBytes().orElseThrow();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EdDSA");
    generator.initialize(
        key.getParams(),
        new SecureRandom() {
          @Override
          public void nextBytes(byte[] bytes) {
            System.arraycopy(secret, 0, bytes, 0, bytes.length);
          }
        });
    return generator.generateKeyPair().getPublic();
  }
}
