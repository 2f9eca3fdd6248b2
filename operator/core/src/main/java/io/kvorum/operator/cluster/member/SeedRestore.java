package io.kvorum.operator.cluster.member;

import io.kvorum.operator.shared.objects.BackupStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the first member of a restored cluster begins with.
 *
 * @param storage where the backup lies
 * @param id of the backup; empty for the newest that reaches the target; or the file name of an etcd snapshot
 * @param revision replay ends with it; or
 * @param time ISO 8601, replay ends before what came later; neither: everything that the backup has
 * @param revisionBump how far revisions jump
 * @param markCompacted watches from before the backup end with "compacted"
 * @param clusterId limits the search for a backup without an id; empty for no limit
 */
public record SeedRestore(BackupStorage storage, String id, Optional<Long> revision, Optional<String> time, long revisionBump, boolean markCompacted, Format format, String clusterId) {

  /** What the storage holds. */
  public enum Format {
    BACKUP,
    ETCD_SNAPSHOT,
    /** A snapshot whose integrity hash is not checked. */
    UNCHECKED_ETCD_SNAPSHOT
  }

  /** From a backup. */
  public SeedRestore(BackupStorage storage, String id, Optional<Long> revision, Optional<String> time, long revisionBump, boolean markCompacted) {
    this(storage, id, revision, time, revisionBump, markCompacted, Format.BACKUP, "");
  }

  /** The same, from the versions that the bucket had at that time; empty for the current ones. */
  public SeedRestore asOf(String moment) {
    return new SeedRestore(new BackupStorage(storage.destination(), storage.encryptionKeySecretRef(), moment), id, revision, time, revisionBump, markCompacted, format, clusterId);
  }

  /** The command that makes the data directory of this member; one that is complete already stays as it is. */
  public List<String> arguments(String member, MemberConfig.Beginning beginning, String peerUrl) {
    if (format != Format.BACKUP) {
      List<String> arguments = importArguments(storage.location() + "/" + id, PodConfig.DATA_DIRECTORY, member, beginning, peerUrl);
      arguments.addAll(storage.bucketArguments());
      return arguments;
    }
    List<String> arguments = new ArrayList<>(List.of("restore"));
    arguments.addAll(storage.arguments());
    arguments.add(id.isEmpty() ? "--latest" : "--id=" + id);
    if (!clusterId.isEmpty()) {
      arguments.add("--cluster=" + clusterId);
    }
    revision.ifPresent(one -> arguments.add("--revision=" + one));
    time.ifPresent(one -> arguments.add("--time=" + one));
    arguments.add("--data-dir=" + PodConfig.DATA_DIRECTORY);
    arguments.add("--revision-bump=" + revisionBump);
    arguments.add("--mark-compacted=" + markCompacted);
    arguments.addAll(identity(member, beginning, peerUrl));
    return arguments;
  }

  /** The command that makes a data directory from the etcd snapshot in this file. More options can be added to the list. */
  public List<String> importArguments(String file, String dataDirectory, String member, MemberConfig.Beginning beginning, String peerUrl) {
    List<String> arguments = new ArrayList<>(List.of("import", file, "--data-dir=" + dataDirectory, "--skip-existing"));
    if (format == Format.UNCHECKED_ETCD_SNAPSHOT) {
      arguments.add("--skip-hash-check");
    }
    arguments.add("--revision-bump=" + revisionBump);
    if (revisionBump > 0) {
      arguments.add("--mark-compacted");
    }
    arguments.addAll(identity(member, beginning, peerUrl));
    return arguments;
  }

  private static List<String> identity(String member, MemberConfig.Beginning beginning, String peerUrl) {
    return List.of(
        "--name=" + member, "--initial-cluster=" + String.join(",", beginning.initialPeers()), "--initial-cluster-token=" + beginning.clusterToken(),
        "--initial-advertise-peer-urls=" + peerUrl);
  }
}
