package io.kvorum.server.backup.repository;

import io.kvorum.files.FailPoint;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;

/**
 * What a repository takes from outside.
 *
 * @param limit of all that is read from and written to the store
 * @param clock compared with the times of objects when their age matters
 * @param random for the ids of repositories and the salts of the encryption
 * @param failPoint told the names of {@link BackupFailPoints}
 * @param flags the options beside {@code --destination} that a printed command needs for this repository
 * @param warnings told of failures that do not fail the command
 */
public record Settings(RateLimit limit, InstantSource clock, SecureRandom random, FailPoint failPoint, List<String> flags, Consumer<String> warnings) {
  public static Settings of(RateLimit limit) {
    return new Settings(limit, InstantSource.system(), new SecureRandom(), FailPoint.NONE, List.of(), _ -> {});
  }
}
