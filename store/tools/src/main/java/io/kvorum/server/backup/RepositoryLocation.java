package io.kvorum.server.backup;

import io.kvorum.server.backup.repository.cloud.Destination;
import java.nio.file.Files;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A {@code --destination}. It may be the URL of a manifest or of {@code repository.json}, because
 * the commands print these.
 *
 * @param id the backup that the URL of a manifest names
 */
record RepositoryLocation(String root, Optional<String> id) {
  private static final Pattern FILE =
      Pattern.compile("(?s)(.*/)(?:repository|backups/([A-Za-z0-9_-][A-Za-z0-9._-]*))\\.json");

  static RepositoryLocation parse(String location) {
    Matcher file = FILE.matcher(location);
    return file.matches()
            && !file.group(1).endsWith("://")
            && Destination.localPath(location).filter(Files::isDirectory).isEmpty()
        ? new RepositoryLocation(file.group(1), Optional.ofNullable(file.group(2)))
        : new RepositoryLocation(location, Optional.empty());
  }
}
