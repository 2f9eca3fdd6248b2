package io.kvorum.server.process.crypto;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import io.kvorum.server.logging.Log;
import java.nio.file.Path;
import java.security.Provider;
import java.util.Optional;

/**
 * Amazon Corretto Crypto Provider, whose library AWS-LC chooses its instructions at run time. It is
 * loaded from {@code java.library.path} at its first use. Without it, the JDK does the work.
 */
public final class CorrettoLibrary {
  static final String FILE = "libamazonCorrettoCryptoProvider.so";

  private CorrettoLibrary() {}

  public static Optional<Provider> provider() {
    return Loaded.PROVIDER;
  }

  private static final class Loaded {
    static final Optional<Provider> PROVIDER = load();

    private static Optional<Provider> load() {
      // The executable has no copy that it could unpack, and a container may have no place for one.
      System.setProperty("com.amazon.corretto.crypto.provider.useExternalLib", "true");
      Path file = Path.of(System.getProperty("java.library.path"), FILE);
      if (SharedLibrary.isIntact(file)
          && AmazonCorrettoCryptoProvider.INSTANCE.getLoadingError() == null) {
        return Optional.of(AmazonCorrettoCryptoProvider.INSTANCE);
      }
      Log.of(CorrettoLibrary.class)
          .info(
              "TLS handshakes and hashes are slower, because a library is missing or damaged; copy"
                  + " it from the same release to this path, and restart",
              "library",
              file.toString());
      return Optional.empty();
    }
  }
}
