package io.kvorum.graal;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import io.kvorum.server.process.crypto.CorrettoLibrary;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.Optional;

/** Adapts {@link CorrettoLibrary} to the executable, and lets it hash the segments. */
final class Corretto {
  private static final String PACKAGE = "com.amazon.corretto.crypto.provider.";

  private Corretto() {}

  /** Every stored byte passes this hash. Short inputs elsewhere are faster without JNI. */
  @TargetClass(className = "io.kvorum.mvcc.segment.RecordStream")
  static final class SegmentNames {
    private SegmentNames() {}

    @Substitute
    static MessageDigest sha256() throws NoSuchAlgorithmException {
      Optional<Provider> fast = CorrettoLibrary.provider();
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
