package io.kvorum.operator.cluster.member;

import io.fabric8.kubernetes.api.model.KeyToPathBuilder;
import io.fabric8.kubernetes.api.model.SecretProjection;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeProjection;
import io.fabric8.kubernetes.api.model.VolumeProjectionBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.PodSecurity;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The options and files with which members reach the source of spec.standby. They depend on the
 * spec alone, so a promotion changes no pod. The store ignores them once it is promoted.
 */
public final class StandbySource {
  /** The directory of the files, below the member's TLS directory. */
  public static final String DIRECTORY = "standby";

  private StandbySource() {}

  /** One key of a Secret, which becomes a file of the same name, and the option that names it. */
  public record SecretFile(String secret, String key, String option) {}

  /** Returns the files that the members need. */
  public static List<SecretFile> files(KvorumClusterSpec spec) {
    StandbySpec standby = spec.standby();
    if (standby == null) {
      return List.of();
    }
    return Stream.of(
            new SecretFile(standby.caSecretRef(), Secrets.AUTHORITY, "standby-cacert"),
            new SecretFile(standby.certificateSecretRef(), Secrets.CERTIFICATE, "standby-cert"),
            new SecretFile(standby.certificateSecretRef(), Secrets.KEY, "standby-key"),
            new SecretFile(standby.passwordSecretRef(), Secrets.PASSWORD, "standby-password-file"))
        .filter(file -> !file.secret().isEmpty())
        .toList();
  }

  /** Returns spec.standby if it has a password. */
  public static Optional<StandbySpec> withLogin(KvorumClusterSpec spec) {
    return Optional.ofNullable(spec.standby())
        .filter(standby -> !standby.passwordSecretRef().isEmpty());
  }

  /**
   * Returns spec.standby if Jobs must log in with its user: on a standby, and after the promotion
   * until spec.auth takes the source's authentication over.
   */
  public static Optional<StandbySpec> loginOfJobs(KvorumCluster cluster) {
    StandbyStatus status = cluster.known().standby();
    boolean sourceUsers =
        status != null
            && status.authEnabled()
            && (status.state().readOnly() || !cluster.getSpec().wantsAuth());
    return withLogin(cluster.getSpec()).filter(standby -> sourceUsers);
  }

  static Map<String, String> options(KvorumClusterSpec spec, String tlsDirectory) {
    Map<String, String> options = new TreeMap<>();
    if (spec.standby() != null) {
      options.put("standby-of", String.join(",", spec.standby().endpoints()));
    }
    withLogin(spec).ifPresent(standby -> options.put("standby-user", standby.username()));
    files(spec)
        .forEach(
            file -> options.put(file.option(), tlsDirectory + "/" + DIRECTORY + "/" + file.key()));
    return options;
  }

  /**
   * The Secrets are optional, because members must still start when the source and its Secrets are
   * gone.
   */
  static List<Volume> volumes(KvorumClusterSpec spec) {
    List<VolumeProjection> sources = files(spec).stream().map(StandbySource::projection).toList();
    if (sources.isEmpty()) {
      return List.of();
    }
    return List.of(
        new VolumeBuilder()
            .withName(DIRECTORY)
            .withNewProjected()
            .withDefaultMode(PodSecurity.SECRET_MODE)
            .withSources(sources)
            .endProjected()
            .build());
  }

  private static VolumeProjection projection(SecretFile file) {
    var item = new KeyToPathBuilder().withKey(file.key()).withPath(file.key()).build();
    return new VolumeProjectionBuilder()
        .withSecret(new SecretProjection(List.of(item), file.secret(), true))
        .build();
  }

  static List<VolumeMount> mounts(KvorumClusterSpec spec) {
    return files(spec).isEmpty()
        ? List.of()
        : List.of(BackupStorage.mount(DIRECTORY, PodConfig.TLS_MOUNT + "/" + DIRECTORY));
  }
}
