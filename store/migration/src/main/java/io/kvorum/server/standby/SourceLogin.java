package io.kvorum.server.standby;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.client.PasswordFile;
import io.kvorum.server.config.StandbyConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Recognizes the user and password with which a standby logs in at its source. The token is derived
 * from them, so it is valid on every member without a log entry. Thread-safe.
 */
final class SourceLogin {
  private static final String ALGORITHM = "HmacSHA256";

  /** A check is much faster than bcrypt, so this limit takes its place. */
  private static final int FAILURES_PER_SECOND = 20;

  private final long clusterId;
  private volatile List<String> tokens = List.of();
  private Optional<Path> loadedPath = Optional.empty();

  /** It is kept, because it remembers the password while its file is rewritten. */
  private Optional<PasswordFile> file = Optional.empty();

  private long second;
  private int failures;

  SourceLogin(long clusterId) {
    this.clusterId = clusterId;
  }

  /** Reads the password file again. It blocks, and only one thread at a time may call it. */
  void load(StandbyConfig settings) {
    // Reading a pipe would take the password from the connection to the source.
    Optional<Path> path = settings.passwordFile().filter(Files::isRegularFile);
    if (!path.equals(loadedPath)) {
      loadedPath = path;
      file = path.map(PasswordFile::new);
    }
    try {
      tokens =
          file.isEmpty()
              ? List.of()
              : Stream.concat(Stream.of(file.get().read()), file.get().alternatives().stream())
                  .map(password -> token(settings.user(), password))
                  .toList();
    } catch (IOException unreadable) {
      // The standby's status reports this as its problem.
      tokens = List.of();
    }
  }

  String token(String user, String password) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec((clusterId + "/" + user).getBytes(UTF_8), ALGORITHM));
      return HexFormat.of().formatHex(mac.doFinal(password.getBytes(UTF_8)));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this runtime lacks " + ALGORITHM, impossible);
    }
  }

  /** Returns OK for a valid token, and otherwise the given error or TOO_MANY_REQUESTS. */
  synchronized Status check(String token, EtcdError invalid) {
    long now = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    if (now != second) {
      second = now;
      failures = 0;
    }
    if (failures >= FAILURES_PER_SECOND) {
      return EtcdError.TOO_MANY_REQUESTS.status();
    }
    if (tokens.stream()
        .anyMatch(valid -> MessageDigest.isEqual(valid.getBytes(UTF_8), token.getBytes(UTF_8)))) {
      return Status.OK;
    }
    failures++;
    return invalid.status();
  }
}
