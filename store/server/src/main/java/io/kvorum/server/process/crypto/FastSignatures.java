package io.kvorum.server.process.crypto;

import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.interfaces.ECKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A security provider that hands the signatures of TLS handshakes to a faster one, for RSA and
 * P-256 keys. The JDK keeps all other keys, and those that the faster provider refuses, so the same
 * certificates are accepted with and without it.
 */
public final class FastSignatures extends Provider {
  /** A command or an agent needs only a few signatures, which do not pay for loading a library. */
  static final int SIGNATURES_BEFORE_LOADING = 16;

  private static final String NAME = "KvorumSignatures";
  private static final BigInteger P256_ORDER =
      new BigInteger("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551", 16);

  private final transient Supplier<Optional<Provider>> faster;
  private final AtomicLong signatures = new AtomicLong();

  /** Converting a key takes as long as signing. An entry ends when its key is no longer used. */
  private final transient Map<PrivateKey, PrivateKey> converted =
      Collections.synchronizedMap(new WeakHashMap<>());

  public FastSignatures(Supplier<Optional<Provider>> faster) {
    super(NAME, "1", "Signs and verifies with a faster provider");
    this.faster = faster;
    for (String algorithm : List.of("RSASSA-PSS", "SHA256withECDSA")) {
      putService(
          new Service(this, "Signature", algorithm, Choice.class.getName(), null, null) {
            @Override
            public Object newInstance(Object unused) {
              return new Choice(algorithm);
            }
          });
    }
  }

  /**
   * Registers the provider on Linux, unless the native executable has done that. Providers that the
   * user has put before the JDK's keep their precedence. A JVM is slow to load the library, so that
   * happens in the background while the JDK signs.
   */
  public static void install() {
    if (!System.getProperty("os.name").equals("Linux") || Security.getProvider(NAME) != null) {
      return;
    }
    CompletableFuture<Void> needed = new CompletableFuture<>();
    CompletableFuture<Optional<Provider>> loaded =
        needed
            .thenApplyAsync(
                _ -> CorrettoLibrary.provider(),
                Thread.ofPlatform().daemon().name("load-corretto")::start)
            .exceptionally(_ -> Optional.empty());
    Supplier<Optional<Provider>> ifLoaded =
        () -> {
          needed.complete(null);
          return loaded.getNow(Optional.empty());
        };
    int jdk =
        Stream.of(Security.getProviders()).map(Provider::getName).toList().indexOf("SunRsaSign");
    Security.insertProviderAt(new FastSignatures(ifLoaded), jdk + 1);
  }

  private Optional<Provider> fasterFor(Key key) {
    boolean common =
        key instanceof ECKey ec
            ? ec.getParams().getOrder().equals(P256_ORDER)
            : key.getAlgorithm().equals("RSA");
    return common && signatures.incrementAndGet() > SIGNATURES_BEFORE_LOADING
        ? faster.get()
        : Optional.empty();
  }

  private PrivateKey convert(PrivateKey key, Provider provider) throws GeneralSecurityException {
    PrivateKey known = converted.get(key);
    if (known == null) {
      KeyFactory keys = KeyFactory.getInstance(key.getAlgorithm(), provider);
      known = keys.generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
      converted.put(key, known);
    }
    return known;
  }

  @FunctionalInterface
  private interface Init {
    void with(Signature signature, boolean isFaster) throws GeneralSecurityException;
  }

  /** One signature, whose provider is chosen when its key is known. */
  private final class Choice extends SignatureSpi {
    private final String algorithm;
    private AlgorithmParameterSpec parameters;
    private Signature chosen;

    Choice(String algorithm) {
      this.algorithm = algorithm;
    }

    @Override
    protected void engineInitSign(PrivateKey key) throws InvalidKeyException {
      choose(key, (s, isFaster) -> s.initSign(isFaster ? convert(key, s.getProvider()) : key));
    }

    @Override
    protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
      choose(key, (s, _) -> s.initVerify(key));
    }

    private void choose(Key key, Init init) throws InvalidKeyException {
      Optional<Provider> provider = fasterFor(key);
      if (provider.isPresent()) {
        try {
          init.with(create(provider.get()), true);
          return;
        } catch (GeneralSecurityException | RuntimeException refused) {
          // The JDK decides whether the key and the parameters are valid.
        }
      }
      try {
        init.with(create(jdk()), false);
      } catch (InvalidKeyException e) {
        throw e;
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e.getMessage(), e);
      }
    }

    private Provider jdk() {
      return Security.getProvider(algorithm.equals("RSASSA-PSS") ? "SunRsaSign" : "SunEC");
    }

    private Signature create(Provider provider) throws GeneralSecurityException {
      chosen = Signature.getInstance(algorithm, provider);
      if (parameters != null) {
        chosen.setParameter(parameters);
      }
      return chosen;
    }

    @Override
    protected void engineSetParameter(AlgorithmParameterSpec spec)
        throws InvalidAlgorithmParameterException {
      parameters = spec;
      if (chosen != null) {
        chosen.setParameter(spec);
      }
    }

    @Override
    @Deprecated
    protected void engineSetParameter(String name, Object value) {
      throw new UnsupportedOperationException("parameters have no names");
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
      return chosen == null ? null : chosen.getParameters();
    }

    @Override
    @Deprecated
    protected Object engineGetParameter(String name) {
      throw new UnsupportedOperationException("parameters have no names");
    }

    @Override
    protected void engineUpdate(byte value) throws SignatureException {
      chosen.update(value);
    }

    @Override
    protected void engineUpdate(byte[] bytes, int offset, int length) throws SignatureException {
      chosen.update(bytes, offset, length);
    }

    @Override
    protected byte[] engineSign() throws SignatureException {
      return chosen.sign();
    }

    @Override
    protected boolean engineVerify(byte[] signature) throws SignatureException {
      return chosen.verify(signature);
    }
  }
}
