package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.BootstrapSpec.EtcdSnapshot;
import io.kvorum.operator.crd.BootstrapSpec.Recovery;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.shared.objects.BackupStorage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Addresses of repositories and of what is in them, as users read and write them. */
public final class Places {
  private static final Pattern LOCATION = Pattern.compile("^(s3|gs|azblob|pvc)://([^/]+)(/.*)?$");

  /** Only kvorum up accepts the scheme file, which it reads as a volume without a name. */
  private static final Pattern FILE = Pattern.compile("^(s3|gs|azblob|pvc|file)://([^/]*)(.*)/([^/]+)$");

  private static final Pattern MANIFEST = Pattern.compile("^(.*?)/?backups/([^/]+)\\.json$");

  private Places() {}

  /** What a recovery begins with, or why it cannot begin. */
  public record Found(Optional<SeedRestore> restore, String problem) {
    private static Found problem(String text) {
      return new Found(Optional.empty(), text);
    }
  }

  /** Address of a backup's manifest: what {@code bootstrap.recovery.location} takes. */
  public static String uri(Destination destination, String id) {
    return address(destination) + "/backups/" + id + ".json";
  }

  /** Equal for two destinations that name the same repository, whatever their credentials. */
  static String repository(Destination destination) {
    if (destination.azure() != null) {
      return address(destination) + " " + destination.azure().account();
    }
    return address(destination) + (destination.s3() == null ? "" : " " + trim(destination.s3().endpoint()));
  }

  /** Address of a repository. */
  public static String address(Destination destination) {
    String place;
    if (destination.s3() != null) {
      place = join("s3://" + destination.s3().bucket(), destination.s3().prefix());
    } else if (destination.gcs() != null) {
      place = join("gs://" + destination.gcs().bucket(), destination.gcs().prefix());
    } else if (destination.azure() != null) {
      place = join("azblob://" + destination.azure().container(), destination.azure().prefix());
    } else {
      place = destination.pvc() == null ? "unknown://" : join("pvc://" + destination.pvc().claimName(), destination.pvc().path());
    }
    return place;
  }

  private static String join(String start, String path) {
    String trimmed = trim(path);
    return trimmed.isEmpty() ? start : start + "/" + trimmed;
  }

  private static String trim(String path) {
    return path.replaceAll("^/+|/+$", "");
  }

  /**
   * What the first member of a recovered cluster is made from.
   *
   * @param own spec.backup of the cluster, which says how a location is reached unless the recovery does
   * @param backups all of the namespace
   */
  public static Found resolve(Recovery recovery, Optional<BackupSpec> own, List<KvorumBackup> backups) {
    Found found = find(recovery, own, backups);
    return new Found(found.restore().map(restore -> restore.asOf(recovery.asOf())), found.problem());
  }

  private static Found find(Recovery recovery, Optional<BackupSpec> own, List<KvorumBackup> backups) {
    Optional<Long> revision = Optional.ofNullable(recovery.target()).map(target -> target.revision());
    Optional<String> time = Optional.ofNullable(recovery.target()).map(target -> target.time()).filter(text -> !text.isEmpty());
    if (!recovery.backupRef().isEmpty()) {
      return of(recovery.backupRef(), revision, time, backups, recovery.revisionBump(), recovery.markCompacted());
    }
    Matcher location = LOCATION.matcher(recovery.location());
    if (!location.matches()) {
      return Found.problem(recovery.location() + " is not a location such as s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix or pvc://claim/path");
    }
    String path = location.group(3) == null ? "" : location.group(3);
    Matcher manifest = MANIFEST.matcher(path);
    String id = manifest.matches() ? manifest.group(2) : "";
    Optional<Destination> how = Optional.ofNullable(recovery.source()).or(() -> own.map(BackupSpec::destination));
    Optional<Destination> place = place(location.group(1), location.group(2), trim(manifest.matches() ? manifest.group(1) : path), how);
    if (place.isEmpty()) {
      return Found.problem("recovery.source does not match " + recovery.location() + "; set it to the same kind of storage (the default is backup.destination)");
    }
    String key = recovery.encryptionKeySecretRef().isEmpty() ? own.map(BackupSpec::encryptionKeySecretRef).orElse("") : recovery.encryptionKeySecretRef();
    return new Found(Optional.of(
        new SeedRestore(new BackupStorage(place.get(), key), id, revision, time, recovery.revisionBump(), recovery.markCompacted())), "");
  }

  /**
   * What the first member is made from that begins with an etcd snapshot.
   *
   * @param own spec.backup of the cluster, which says how a bucket is reached unless the snapshot does
   */
  public static Found resolve(EtcdSnapshot snapshot, Optional<BackupSpec> own) {
    Matcher location = FILE.matcher(snapshot.location());
    if (!location.matches()) {
      return Found.problem(snapshot.location() + " is not a file such as s3://bucket/etcd.db, gs://bucket/etcd.db, azblob://container/etcd.db or pvc://claim/etcd.db");
    }
    Optional<Destination> how = Optional.ofNullable(snapshot.source()).or(() -> own.map(BackupSpec::destination));
    Optional<Destination> place = place(location.group(1), location.group(2), trim(location.group(3)), how);
    if (place.isEmpty()) {
      return Found.problem("source does not match " + snapshot.location() + "; set it to the same kind of storage (the default is backup.destination)");
    }
    SeedRestore.Format format = snapshot.skipHashCheck() ? SeedRestore.Format.UNCHECKED_ETCD_SNAPSHOT : SeedRestore.Format.ETCD_SNAPSHOT;
    return new Found(Optional.of(new SeedRestore(
        new BackupStorage(place.get(), ""), location.group(4), Optional.empty(), Optional.empty(), snapshot.revisionBump(), snapshot.revisionBump() > 0, format, "")), "");
  }

  /** What a member is made from that begins with this backup. */
  public static Found of(
      String name, Optional<Long> revision, Optional<String> time, List<KvorumBackup> backups, long revisionBump, boolean markCompacted) {
    Optional<KvorumBackup> backup = DeltaIndex.find(name, backups);
    if (backup.isEmpty()) {
      return Found.problem("there is no KvorumBackup " + name);
    }
    KvorumBackupStatus status = backup.get().known();
    if (status.phase() == KvorumBackupStatus.Phase.FAILED) {
      return Found.problem("KvorumBackup " + name + " has failed: " + status.message());
    }
    if (backup.get().isMarkedForDeletion() && Chains.deletesData(status, Condition.Status.TRUE)) {
      return Found.problem("KvorumBackup " + name + " is being deleted with its data; choose another backup");
    }
    if (status.artefact() == null || status.destination() == null) {
      return Found.problem("KvorumBackup " + name + " is not completed yet");
    }
    // Users no longer see the names of recorded deltas, so a backup with a target stands for all backups of its data, and the command finds the chain.
    List<KvorumBackup> same = new Chains(backups).sameData(backup.get());
    boolean recorded = same.stream().anyMatch(one -> RecordedDeltas.of(one).count() > 0);
    long own = status.artefact().toRevision();
    long end = same.stream().filter(_ -> recorded).mapToLong(one -> Math.max(Chains.revision(one), RecordedDeltas.of(one).revision())).reduce(own, Math::max);
    if (revision.isPresent() && revision.get() > end) {
      return Found.problem("KvorumBackup " + name + (end > own ? " and the later backups contain" : " contains") + " only revisions up to " + end);
    }
    // The name of a delta still selects its chain for every target that it can have.
    boolean full = status.artefact().previous().isEmpty();
    boolean search = recorded && ((full && time.isPresent()) || revision.filter(one -> one > own || (full && one < status.artefact().fromRevision())).isPresent());
    BackupStorage storage = new BackupStorage(status.destination(), status.encryptionKeySecretRef());
    return new Found(Optional.of(new SeedRestore(
        storage, search ? "" : status.artefact().id(), revision, time, revisionBump, markCompacted, SeedRestore.Format.BACKUP, search ? status.artefact().clusterID() : "")), "");
  }

  /** Returns why the restore may not find its revision. Only the repository knows for sure, so this is for restores that stop a cluster first. */
  public static Optional<String> uncovered(String name, SeedRestore restore, List<KvorumBackup> backups) {
    Chains chains = new Chains(backups);
    KvorumBackup named = DeltaIndex.find(name, backups).orElseThrow();
    long revision = restore.revision().orElse(Chains.revision(named));
    List<KvorumBackup> read = restore.id().isEmpty() ? chains.sameData(named)
        : Stream.iterate(Optional.of(named), Optional::isPresent, link -> link.flatMap(chains::previous)).limit(backups.size() + 1L).map(Optional::get).toList().reversed();
    Instant closable = Instant.MIN;
    for (KvorumBackup one : read) {
      KvorumBackupStatus.Artefact stored = one.known().artefact();
      RecordedDeltas deltas = RecordedDeltas.of(one);
      boolean delta = !stored.previous().isEmpty();
      // A closing delta has no object. After a longer pause, a chain between the two may have been deleted.
      boolean closed = Provenance.restorablePoint(one).isBefore(closable) && one.known().condition(KvorumBackupStatus.CONTIGUOUS).isEmpty() && !stored.version().matches("0[.][1-6][.].*");
      boolean reaches = revision <= Math.max(stored.toRevision(), deltas.revision());
      if (reaches && (revision >= stored.fromRevision() || closed || (delta && chains.previous(one).isEmpty()))) {
        return Optional.empty();
      }
      closable = reaches || (!delta && deltas.count() == 0) ? Instant.MIN : (deltas.count() > 0 ? Instant.parse(deltas.until()) : Provenance.restorablePoint(one)).plus(Duration.ofHours(1));
    }
    return Optional.of("no backup that KvorumBackup " + name + " leads to is known to contain revision " + revision + "; choose another backup or revision, or try a restore into a new cluster");
  }

  private static Optional<Destination> place(String scheme, String bucket, String path, Optional<Destination> how) {
    return switch (scheme) {
      case "s3" -> how.map(Destination::s3).map(s3 -> new Destination(
          new BackupSpec.S3(bucket, path, s3.endpoint(), s3.region(), s3.pathStyle(), s3.caSecretRef(), s3.credentialsSecretRef(), s3.serverSideEncryption(), s3.kmsKeyID()),
          null, null, null));
      case "gs" -> how.map(Destination::gcs).map(gcs -> new Destination(null, new BackupSpec.Gcs(bucket, path, gcs.endpoint(), gcs.credentialsSecretRef()), null, null));
      case "azblob" -> how.map(Destination::azure).map(azure -> new Destination(
          null, null, new BackupSpec.Azure(azure.account(), bucket, path, azure.endpoint(), azure.caSecretRef(), azure.credentialsSecretRef()), null));
      // A volume of this namespace needs nothing to be reached.
      default -> Optional.of(new Destination(null, null, null, new BackupSpec.Pvc(bucket, path)));
    };
  }
}
