package io.kvorum.operator.backup;

import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The result of {@code kvorum backup list}.
 *
 * @param backups oldest first
 * @param guardsRepository whether {@code kvorum backup} of the same image refuses another cluster's
 *     repository by itself
 */
record RepositoryListing(List<JobResult> backups, boolean guardsRepository) {
  static final RepositoryListing EMPTY = new RepositoryListing(List.of(), false);

  /** One backup: a JSON object without nested objects. */
  private static final Pattern ENTRY =
      Pattern.compile("\\{\"id\":(?:[^{}\"]++|\"(?:[^\"\\\\]++|\\\\.)*+\")*+}");

  /**
   * Reads the complete entries of the output. It is not parsed as one JSON document, because
   * Kubernetes keeps only the last 4 KiB of a termination message.
   */
  static Optional<RepositoryListing> parse(String output) {
    List<JobResult> backups =
        ENTRY
            .matcher(output)
            .results()
            .map(MatchResult::group)
            .flatMap(entry -> JobResult.parse(entry).stream())
            .toList();
    return backups.isEmpty() && !output.contains("\"backups\":[]")
        ? Optional.empty()
        : Optional.of(new RepositoryListing(backups, output.contains("\"guardsRepository\":true")));
  }
}
