package io.kvorum.operator.backups.run;

import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.AllowedDestinations;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a cluster accepts a destination that the author of a KvorumBackup has chosen.
 *
 * <p>Requests to Google and Azure carry a token that the endpoint could use elsewhere, so only the
 * cluster may name such an endpoint. A request to S3 is signed for one host and reveals no key.
 */
public final class DestinationRules {
  private DestinationRules() {}

  /** Returns why the cluster refuses this destination and encryption key, if it does. */
  static Optional<String> refusal(KvorumCluster cluster, Destination destination, String key) {
    BackupSpec own = cluster.getSpec().backup();
    String name = "KvorumCluster " + cluster.getMetadata().getName();
    if (own != null
        && own.allowedDestinations() == AllowedDestinations.OWN
        && !(destination.equals(own.destination()) && key.equals(own.encryptionKeySecretRef()))) {
      return Optional.of(
          name
              + " allows backups only to its own spec.backup.destination, with its own encryption"
              + " key; remove destination and encryptionKeySecretRef from the backup");
    }
    if (sendsTokenToCustomEndpoint(destination)
        && destinationsOf(cluster).noneMatch(trusted -> hasSameEndpoint(trusted, destination))) {
      return Optional.of(
          name
              + " does not use the endpoint of this backup, which would receive the credentials"
              + " of its Jobs; remove the endpoint, or set it in spec.backup.destination too");
    }
    return Optional.empty();
  }

  public static boolean sendsTokenToCustomEndpoint(Destination destination) {
    return destination != null && destination.s3() == null && !destination.endpoint().isEmpty();
  }

  private static boolean hasSameEndpoint(Destination one, Destination other) {
    return (one.gcs() == null) == (other.gcs() == null)
        && (one.azure() == null) == (other.azure() == null)
        && one.endpoint().equals(other.endpoint());
  }

  private static Stream<Destination> destinationsOf(KvorumCluster cluster) {
    return Stream.concat(
        Optional.ofNullable(cluster.getSpec().backup()).map(BackupSpec::destination).stream(),
        InitialBootstrap.of(cluster)
            .map(BootstrapSpec::recovery)
            .map(BootstrapSpec.Recovery::source)
            .stream());
  }
}
