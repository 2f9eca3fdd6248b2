package io.kvorum.operator.model;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.backups.run.JobScope;
import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The manifests of a repository, and the commands of backup Jobs. The store writes one revision a
 * second.
 */
final class ModelRepository {
  /** A backup, which restores the revisions between these two. */
  record Manifest(String id, String previous, long from, long to) {}

  private static final String CLOSING = "closing-";

  final LinkedHashMap<String, Manifest> manifests = new LinkedHashMap<>();

  /** Maps the revision before each hole to the one after it. */
  final NavigableMap<Long, Long> holes = new TreeMap<>();

  boolean unavailable;

  /** Whether the members no longer have the log since the newest backup. */
  boolean logLost;

  /** Returns what the Job's command prints. */
  String run(BackupAction.CreateJob job, BackupObservation seen, long revision) {
    if (unavailable) {
      return failure("DestinationUnavailable");
    }
    Map<String, String> variables = JobScope.environment(job.kind(), seen);
    String cluster = seen.cluster().orElseThrow().known().clusterID();
    return switch (job.kind()) {
      case BACKUP ->
          take(job, revision, cluster, variables.containsKey("KVORUM_BACKUP_CLOSE_CHAIN"));
      case VERIFY -> "{\"ok\":true,\"hashMatched\":true}";
      case DELETE ->
          delete(
              job.id(),
              JobScope.cascades(seen) ? variables.get("KVORUM_BACKUP_CASCADE_PREFIX") : CLOSING);
      case LIST -> list(List.of(variables.get("KVORUM_BACKUP_LIST_INCLUDE").split(",")), cluster);
    };
  }

  private String list(List<String> included, String cluster) {
    return manifests.values().stream()
        .filter(one -> one.previous.isEmpty() || included.stream().anyMatch(one.id::startsWith))
        .map(one -> json(one, cluster, ""))
        .collect(Collectors.joining(",", "{\"ok\":true,\"backups\":[", "],\"omittedDeltas\":1}"));
  }

  private String take(BackupAction.CreateJob job, long revision, String cluster, boolean closes) {
    if (job.type() == Type.DELTA) {
      return logLost ? failure("DeltaGap") : json(append(job.id(), revision), cluster, "");
    }
    String hole = "";
    if (logLost && !manifests.isEmpty()) {
      holes.put(manifests.lastEntry().getValue().to, revision);
      hole = "no backup covers the writes before " + revision;
    } else if (closes && !manifests.isEmpty()) {
      append(CLOSING + revision, revision);
    }
    logLost = false;
    manifests.put(job.id(), new Manifest(job.id(), "", revision, revision));
    return json(manifests.get(job.id()), cluster, hole);
  }

  private Manifest append(String id, long revision) {
    Manifest last = manifests.lastEntry().getValue();
    return manifests.computeIfAbsent(id, _ -> new Manifest(id, last.id, last.to, revision));
  }

  private String delete(String id, String prefix) {
    Set<String> gone = new HashSet<>(Set.of(id));
    for (Manifest one : manifests.values()) {
      if (gone.contains(one.previous)) {
        if (!one.id.startsWith(prefix) && !one.id.startsWith(CLOSING)) {
          return failure("InUse");
        }
        gone.add(one.id);
      }
    }
    return manifests.keySet().removeAll(gone) ? "{\"ok\":true}" : failure("NotFound");
  }

  /** Returns the revision that the restore reaches, if it succeeds. */
  Optional<Long> restore(SeedRestore restore) {
    Optional<Long> target = restore.time().map(time -> Instant.parse(time).getEpochSecond());
    Stream<Manifest> read =
        restore.id().isEmpty()
            ? manifests.values().stream()
            : Stream.iterate(
                manifests.get(restore.id()), Objects::nonNull, one -> manifests.get(one.previous));
    return read.filter(one -> target.map(at -> one.from <= at && at <= one.to).orElse(true))
        .findFirst()
        .map(one -> target.orElse(one.to));
  }

  private static String failure(String reason) {
    return "{\"ok\":false,\"reason\":\"" + reason + "\"}";
  }

  private static String json(Manifest one, String cluster, String hole) {
    return """
    {"id":"%s","ok":true,"type":"%s","previous":"%s","fromRevision":%d,"toRevision":%d,\
    "toTime":"%s","clusterID":"%s","hole":"%s"}\
    """
        .formatted(
            one.id,
            one.previous.isEmpty() ? "full" : "delta",
            one.previous,
            one.from,
            one.to,
            Instant.ofEpochSecond(one.to),
            cluster,
            hole);
  }
}
