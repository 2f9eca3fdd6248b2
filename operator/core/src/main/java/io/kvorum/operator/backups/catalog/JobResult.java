package io.kvorum.operator.backups.catalog;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import io.kvorum.operator.crd.Api;
import java.time.DateTimeException;
import java.util.Optional;

/**
 * What {@code kvorum backup}, {@code verify} and {@code backup delete} say of their end, as one JSON object. Absent numbers are 0, absent texts empty.
 *
 * @param reason of a failure: one word
 * @param uri of the manifest
 * @param sha256 of the manifest
 * @param clusterID as statuses show it: without leading zeros
 * @param previous id of the backup that a delta builds on
 * @param lockWarning why files of the backup may not be locked in a bucket that locks objects
 * @param deferred the backup is to be deleted, but the storage still locks it
 * @param timeWarning why a restore to a time may be incomplete
 * @param hole which writes before a full backup no backup covers
 * @param full the id of the full backup of a delta's chain
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record JobResult(
    boolean ok, String command, String reason, String message, String id, String type, String uri, String sha256, long sizeBytes, long newBytes,
    long fromRevision, long toRevision, String clusterID, String version, long contentHash, long contentHashRevision, long contentHashCompactRevision,
    String previous, String previousSha256, String member, double seconds, long restoredRevision, boolean hashMatched, String toTime, String lockWarning,
    boolean deferred, String timeWarning, String hole, String full) {
  /** Reason: the chain cannot take a delta any more. */
  public static final String DELTA_GAP = "DeltaGap";

  /** Reason: what was restored differs from what was taken. */
  public static final String HASH_MISMATCH = "HashMismatch";

  /** Reason: an object of the repository is not what it was. */
  public static final String CONTENT_CORRUPT = "ContentCorrupt";

  /** Reason: the repository is encrypted with another key. */
  public static final String WRONG_KEY = "WrongKey";

  /** Reason: there is no such backup. */
  public static final String NOT_FOUND = "NotFound";

  /** Reason: the repository holds only other clusters' backups. */
  public static final String FOREIGN_REPOSITORY = "ForeignRepository";

  /** Reason: the backup PVC has no space left, even after a garbage collection. */
  static final String DESTINATION_FULL = "DestinationFull";

  private static final String CLOSING_DELTA = "Z-run-0000";

  private static final ObjectReader READER =
      new ObjectMapper().readerFor(JobResult.class).without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);

  public JobResult {
    command = text(command);
    reason = text(reason);
    message = text(message);
    id = text(id);
    type = text(type);
    uri = text(uri);
    sha256 = text(sha256);
    clusterID = text(clusterID).replaceFirst("^0+(?=.)", "");
    version = text(version);
    previous = text(previous);
    previousSha256 = text(previousSha256);
    member = text(member);
    toTime = text(toTime);
    lockWarning = text(lockWarning);
    timeWarning = text(timeWarning);
    hole = text(hole);
    full = text(full);
    // A full backup that fails can leave its closing delta, which has no KvorumBackup that would link the next delta to the chain.
    if (previous.endsWith(CLOSING_DELTA) && !full.isEmpty()) {
      previous = full;
      previousSha256 = "";
    }
  }

  private static String text(String given) {
    return given == null ? "" : given;
  }

  /** The result in a termination message; empty when there is none in it. */
  public static Optional<JobResult> parse(String terminationMessage) {
    try {
      // Without a result, the message is the end of the log, which can begin with a line of progress.
      return terminationMessage.startsWith("{") && !READER.readTree(terminationMessage).has("progress") ? Optional.of(READER.readValue(terminationMessage)) : Optional.empty();
    } catch (JsonProcessingException illegible) {
      return Optional.empty();
    }
  }

  /** Returns the result for a Job whose pod was stopped from outside, so that its command left none. */
  public static JobResult evicted(String message) {
    return new JobResult(false, "", "Evicted", message, "", "", "", "", 0, 0, 0, 0, "", "", 0, 0, 0, "", "", "", 0, 0, false, "", "", false, "", "", "");
  }

  /** The time up to which the backup has all writes, as statuses show times; empty if the result has none. */
  public Optional<String> takenAt() {
    try {
      return Api.time(toTime).map(Api::time);
    } catch (DateTimeException unreadable) {
      return Optional.empty();
    }
  }

  /** The artefact or its repository is found wanting; trying again does not help. */
  public boolean damaged() {
    return reason.equals(HASH_MISMATCH) || reason.equals(CONTENT_CORRUPT);
  }
}
