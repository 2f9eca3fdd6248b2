package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.JobResult;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The result of {@code kvorum backup list}.
 *
 * @param backups oldest first
 * @param complete false if only the end of the output could be read
 */
record RepositoryListing(List<JobResult> backups, boolean complete, boolean omitsDeltas) {
  static final RepositoryListing EMPTY = new RepositoryListing(List.of(), true, false);

  private static final Pattern OMITTED = Pattern.compile("\"omittedDeltas\":[1-9]");

  /** One backup: a JSON object without nested objects. */
  private static final Pattern ENTRY =
      Pattern.compile("\\{\"id\":(?:[^{}\"]++|\"(?:[^\"\\\\]++|\\\\.)*+\")*+}");

  /** Returns what a Job that has ended has listed. A repository that does not exist is empty. */
  static Optional<RepositoryListing> of(JobState job) {
    return job.phase() == JobState.Phase.SUCCEEDED
        ? parse(job.output())
        : job.result()
            .filter(result -> result.reason().equals(JobResult.NOT_FOUND))
            .map(_ -> EMPTY);
  }

  /**
   * Reads the complete entries of the output. It is not parsed as one JSON document, because
   * Kubernetes keeps only the last 4 KiB of a termination message.
   */
  private static Optional<RepositoryListing> parse(String output) {
    List<JobResult> backups =
        ENTRY
            .matcher(output)
            .results()
            .map(MatchResult::group)
            .flatMap(entry -> JobResult.parse(entry).stream())
            .toList();
    return backups.isEmpty() && !output.contains("\"backups\":[]")
        ? Optional.empty()
        : Optional.of(
            new RepositoryListing(
                backups, output.startsWith("{\"ok\":true"), OMITTED.matcher(output).find()));
  }
}
