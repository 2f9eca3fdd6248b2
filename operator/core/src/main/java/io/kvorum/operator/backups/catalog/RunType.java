package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import java.util.List;
import java.util.Optional;

/** Whether a run can be a delta. */
public final class RunType {
  /** Deltas behind one full backup at most: a restore replays all of them. */
  public static final int LONGEST = 288;

  private static final long DEFAULT_BYTES = 1L << 30;

  private RunType() {}

  /**
   * What a run takes and why.
   *
   * @param why a delta that was asked for is none; empty otherwise
   */
  public record Choice(Type type, String why) {}

  /**
   * @param wanted by the specification
   * @param backup how the cluster's deltas are bounded
   * @param clusterID identity of the data that is there now
   */
  public static Choice choose(Type wanted, Optional<BackupSpec> backup, Destination destination, String key, String clusterID, List<KvorumBackup> all) {
    if (wanted == Type.FULL) {
      return new Choice(Type.FULL, "");
    }
    List<KvorumBackup> chain = new Chains(all).newest(destination, key, clusterID);
    if (chain.isEmpty()) {
      return new Choice(Type.FULL, "there is no complete earlier backup of this cluster's data");
    }
    int deltas = chain.size() - 1 + chain.stream().mapToInt(link -> RecordedDeltas.of(link).count()).sum();
    if (deltas >= LONGEST) {
      return new Choice(Type.FULL, "the last full backup already has " + deltas + " deltas");
    }
    long bytes = chain.stream().skip(1).mapToLong(link -> link.known().artefact().sizeBytes()).sum() + chain.stream().mapToLong(link -> RecordedDeltas.of(link).bytes()).sum();
    long limit = backup.map(BackupSpec::delta).map(BackupSpec.Delta::bytes).orElse(DEFAULT_BYTES);
    return bytes >= limit ? new Choice(Type.FULL, "the deltas since the last full backup already have " + bytes + " bytes") : new Choice(Type.DELTA, "");
  }
}
