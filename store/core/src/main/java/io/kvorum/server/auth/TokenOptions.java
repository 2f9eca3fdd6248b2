package io.kvorum.server.auth;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.Redaction;
import io.kvorum.client.x509.Keys;
import io.kvorum.client.x509.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.EdECKey;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import javax.crypto.spec.SecretKeySpec;

/** Reads {@code --auth-token}: {@code simple}, or {@code jwt,pub-key=FILE,priv-key=FILE,sign-method=METHOD,ttl=DURATION}. */
public final class TokenOptions {
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);
  private static final List<String> METHODS =
      List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256", "HS384", "HS512", "EdDSA");

  private TokenOptions() {}

  /** Whether this asks for signed tokens. */
  public static boolean isJwt(String flag) {
    return flag.equals("jwt") || flag.startsWith("jwt,");
  }

  /**
   * Signed tokens as the flag says.
   *
   * @param duration reads a duration as Go writes it
   * @throws IllegalArgumentException saying what is wrong with the flag or a key
   */
  public static JwtTokens jwt(String flag, Function<String, Duration> duration, LongSupplier unixSeconds) {
    Map<String, String> options = new HashMap<>();
    for (String part : flag.substring("jwt".length()).split(",")) {
      if (part.isEmpty()) {
        continue;
      }
      int equals = part.indexOf('=');
      if (equals < 0) {
        throw new IllegalArgumentException("auth: invalid auth options: each option after jwt must have the form NAME=VALUE");
      }
      if (options.put(part.substring(0, equals), part.substring(equals + 1)) != null) {
        throw new IllegalArgumentException("auth: invalid auth options: " + shown(part.substring(0, equals), "pub-key|priv-key|sign-method|ttl") + " is given twice");
      }
    }
    String method = options.get("sign-method");
    if (method == null) {
      throw new IllegalArgumentException("auth: sign-method is missing, set it to one of " + String.join(", ", METHODS));
    }
    if (!METHODS.contains(method)) {
      throw new IllegalArgumentException("auth: invalid signing method " + shown(method, "\\w{1,5}") + ": sign-method must be one of " + String.join(", ", METHODS));
    }
    Duration ttl = options.containsKey("ttl") ? ttl(options.get("ttl"), duration) : DEFAULT_TTL;
    byte[] publicFile = read("pub-key", options.get("pub-key"));
    byte[] privateFile = read("priv-key", options.get("priv-key"));
    if (publicFile == null && privateFile == null) {
      throw new IllegalArgumentException("auth: missing key data: set priv-key or pub-key to the file of a key");
    }
    try {
      return tokens(method, options, publicFile, privateFile, ttl.toSeconds(), unixSeconds);
    } catch (GeneralSecurityException | IOException broken) {
      throw new IllegalArgumentException("auth: unusable key: " + broken.getMessage(), broken);
    }
  }

  private static Duration ttl(String text, Function<String, Duration> duration) {
    Duration ttl;
    try {
      ttl = duration.apply(text);
    } catch (IllegalArgumentException | DateTimeException none) {
      throw new IllegalArgumentException("auth: ttl=" + shown(text, "\\w{1,5}") + " is not a duration such as 10m", none);
    }
    if (ttl.toSeconds() <= 0) {
      throw new IllegalArgumentException("auth: ttl=" + text + " is shorter than a second");
    }
    return ttl;
  }

  private static JwtTokens tokens(String method, Map<String, String> options, byte[] publicFile, byte[] privateFile, long ttlSeconds, LongSupplier unixSeconds)
      throws GeneralSecurityException, IOException {
    if (method.startsWith("HS")) {
      if (privateFile == null) {
        throw new IllegalArgumentException("auth: missing key data: " + method + " needs priv-key, a file with the shared secret");
      }
      Key secret = new SecretKeySpec(privateFile, "HmacSHA" + method.substring(2));
      return new JwtTokens(method, secret, secret, ttlSeconds, unixSeconds);
    }
    PrivateKey signing = privateFile == null ? null : new PemFile(options.get("priv-key"), privateFile).privateKey();
    checkAlgorithm(signing, method, options.get("priv-key"));
    PublicKey verifying = publicFile == null ? Keys.publicKeyOf(signing) : new PemFile(options.get("pub-key"), publicFile).publicKey();
    checkAlgorithm(verifying, method, options.get("pub-key"));
    if (publicFile != null && signing != null && !Keys.match(signing, verifying)) {
      throw new IllegalArgumentException("auth: public and private keys don't match");
    }
    return new JwtTokens(method, signing, verifying, ttlSeconds, unixSeconds);
  }

  /** Masks a part of the flag unless it has a harmless form. A missing comma can put a secret anywhere. */
  private static String shown(String part, String harmless) {
    return part.matches(harmless) ? part : Redaction.MASK;
  }

  private static void checkAlgorithm(Key key, String method, String file) throws InvalidKeyException {
    if (key == null) {
      return;
    }
    String needed = method.startsWith("ES") ? "EC" : method.equals("EdDSA") ? "Ed25519" : "RSA";
    String actual = key instanceof EdECKey edwards ? edwards.getParams().getName() : key.getAlgorithm();
    Optional<String> problem = actual.equals(needed) ? Keys.whyUnusable(key) : Optional.of(method + " needs an " + needed + " key, but this is an " + actual + " key");
    if (problem.isPresent()) {
      throw new InvalidKeyException(file + ": " + problem.get());
    }
  }

  private static byte[] read(String option, String file) {
    if (file == null || file.isEmpty()) {
      return null;
    }
    try {
      return LimitedInput.read(Path.of(file), LimitedInput.PEM_BYTES_MAX);
    } catch (IOException missing) {
      if (!Files.exists(Path.of(file))) {
        // The value may be the key itself.
        throw new IllegalArgumentException("auth: cannot read the file that " + option + " names, because it does not exist or its directory is not accessible");
      }
      throw new IllegalArgumentException("auth: cannot read " + file + ": " + missing.getMessage(), missing);
    }
  }
}
