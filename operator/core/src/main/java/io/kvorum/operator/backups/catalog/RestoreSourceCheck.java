package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Checks the source of a restore against what the installation allows. */
public final class RestoreSourceCheck {
  private static final String RULE =
      "; the operator's setting restores.allowedSources allows only a cluster's own KvorumBackups";

  private RestoreSourceCheck() {}

  /**
   * Returns why the cluster may not be restored from this source, if it may not.
   *
   * @param backupRef empty for a location or an etcd snapshot, whose origin nothing proves
   * @param backups all of the namespace
   */
  public static Optional<String> refusal(
      RestoreSources allowed, String cluster, String backupRef, List<KvorumBackup> backups) {
    if (allowed == RestoreSources.ANY) {
      return Optional.empty();
    }
    if (backupRef.isEmpty()) {
      return Optional.of("name a KvorumBackup in recovery.backupRef instead of a location" + RULE);
    }
    return DeltaIndex.find(backupRef, backups)
        .flatMap(backup -> doubt(cluster, backup))
        .map(doubt -> "KvorumBackup " + backupRef + doubt + RULE);
  }

  /**
   * The author of an adopted backup has chosen its clusterRef. The name of the source member, which
   * begins with the cluster's, comes from the repository.
   */
  private static Optional<String> doubt(String cluster, KvorumBackup backup) {
    if (!backup.getSpec().clusterRef().equals(cluster)) {
      return Optional.of(" belongs to the cluster " + backup.getSpec().clusterRef());
    }
    if (!Provenance.isConfirmed(backup)) {
      return Optional.of(" has not been found in its repository yet");
    }
    String source = backup.known().source();
    return Provenance.isAdopted(backup.known())
            && !source.matches(Pattern.quote(cluster) + "-[0-9]+")
        ? Optional.of(" was read from " + source + ", a member of another cluster")
        : Optional.empty();
  }
}
