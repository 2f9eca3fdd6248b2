package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import java.util.Optional;
import java.util.regex.Pattern;

/** What holds for every manifest by itself. What holds between the manifests of a chain is {@link Chain}'s. */
final class ManifestRules {
  private static final Pattern CLUSTER_ID = Pattern.compile("[0-9a-f]{1,16}");

  private ManifestRules() {}

  /** The first rule that it breaks. */
  static Optional<String> problem(BackupManifest manifest) {
    if (!ObjectNames.isBackupId(manifest.id())) {
      return Optional.of("the id must be 1 to 128 characters of A-Z a-z 0-9 . _ - and must not start with a dot");
    }
    if (!CLUSTER_ID.matcher(manifest.source().clusterId()).matches()) {
      return Optional.of("the cluster id must be 1 to 16 hexadecimal digits");
    }
    if (manifest.previous().filter(previous -> !ObjectNames.isBackupId(previous.id())).isPresent()) {
      return Optional.of("the id of the previous backup is not the id of a backup");
    }
    boolean full = manifest.type() == Type.FULL;
    if (full == manifest.previous().isPresent()) {
      return Optional.of(full ? "a full backup must not have a previous backup" : "a delta must have a previous backup");
    }
    if (full != manifest.state().isPresent() || !full && !manifest.segments().isEmpty()) {
      return Optional.of(full ? "a full backup must have state" : "a delta must not have segments or state");
    }
    if (!manifest.objects().stream().map(ObjectReference::hex).allMatch(ObjectNames::isHex)) {
      return Optional.of("the names of objects must be 64 hexadecimal digits");
    }
    return span(manifest.span()).or(() -> log(manifest));
  }

  private static Optional<String> span(Span span) {
    // Times are not compared: they come from the clocks of different members.
    boolean ordered = span.fromIndex() <= span.toIndex() && span.fromRevision() <= span.toRevision();
    return ordered ? Optional.empty() : Optional.of("the span ends before it begins");
  }

  /** The chunks cover the span without a hole, and each names the one before it. */
  private static Optional<String> log(BackupManifest manifest) {
    Span span = manifest.span();
    long index = span.fromIndex();
    String hex = null;
    for (LogChunk chunk : manifest.log()) {
      if (chunk.firstIndex() != index + 1 || chunk.lastIndex() < chunk.firstIndex()) {
        return Optional.of("log entries are missing after index " + index);
      }
      if (chunk.lastRevision() < chunk.firstRevision() || chunk.firstRevision() < span.fromRevision() || chunk.lastRevision() > span.toRevision()) {
        return Optional.of("the log chunk from index " + chunk.firstIndex() + " has revisions outside the span of the backup");
      }
      if (hex != null && !chunk.previousHex().equals(hex)) {
        return Optional.of("the log chunk from index " + chunk.firstIndex() + " does not name the previous chunk");
      }
      index = chunk.lastIndex();
      hex = chunk.hex();
    }
    return index == span.toIndex() ? Optional.empty() : Optional.of("the log ends at index " + index + ", but the span ends at " + span.toIndex());
  }
}
