package io.kvorum.graal;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import io.kvorum.server.logging.Log;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.Optional;

/**
 * Amazon Corretto Crypto Provider, whose library AWS-LC chooses its instructions at run time. It is
 * loaded from the directory {@code lib} at its first use. Without it, the JDK does the work.
 */
final class Corretto {
  static final String LIBRARY = "libamazonCorrettoCryptoProvider.so";

  private static final String PACKAGE = "com.amazon.corretto.crypto.provider.";

  private Corretto() {}

  static Optional<Provider> provider() {
    return Loaded.PROVIDER;
  }

  private static final class Loaded {
    static final Optional<Provider> PROVIDER = load();

    private static Optional<Provider> load() {
      // The executable does not contain a copy of 9 MB that it could unpack.
      System.setProperty(PACKAGE + "useExternalLib", "true");
      if (SharedLibrary.isComplete(Path.of(System.getProperty("java.library.path"), LIBRARY))
          && AmazonCorrettoCryptoProvider.INSTANCE.getLoadingError() == null) {
        return Optional.of(AmazonCorrettoCryptoProvider.INSTANCE);
      }
      Log.of(Corretto.class)
          .info(
              "TLS handshakes and hashes are slower, because a library is missing or damaged; put"
                  + " the release's directory lib beside the executable's directory bin",
              "library",
              LIBRARY);
      return Optional.empty();
    }
  }

  /** Every stored byte passes this hash. Short inputs elsewhere are faster without JNI. */
  @TargetClass(className = "io.kvorum.mvcc.segment.RecordStream")
  static final class SegmentNames {
    private SegmentNames() {}

    @Substitute
    static MessageDigest sha256() throws NoSuchAlgorithmException {
      Optional<Provider> fast = provider();
      return fast.isPresent()
          ? MessageDigest.getInstance("SHA-256", fast.get())
          : MessageDigest.getInstance("SHA-256");
    }
  }

  @TargetClass(AmazonCorrettoCryptoProvider.class)
  static final class Services {
    /** The original loads the classes of all its algorithms by reflection. */
    @Substitute
    void buildServiceMap() {
      addService("KeyFactory", "RSA", "EvpKeyFactory$RSA");
      addService("KeyFactory", "EC", "EvpKeyFactory$EC");
      addService("Signature", "RSASSA-PSS", "EvpSignature$RSASSA_PSS");
      addService("Signature", "SHA256withECDSA", "EvpSignature$SHA256withECDSA");
      addService("MessageDigest", "SHA-256", "SHA256Spi");
    }

    /** The self-tests use a provider for HMAC that GraalVM refuses, because it is new to it. */
    @Substitute
    void initializeSelfTests() {}

    @Alias
    native Service addService(String type, String algorithm, String className);
  }

  @TargetClass(className = PACKAGE + "AmazonCorrettoCryptoProvider$ACCPService")
  static final class Service {
    @Substitute
    void checkTests() {}
  }
}
