package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** A backup that the cluster itself waits for: a full one that is verified and stays when its object goes. */
public final class WantedBackup {
  private static final DateTimeFormatter MOMENT = DateTimeFormatter.ofPattern("yyMMddHHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private WantedBackup() {}

  /** How far it is. */
  public enum State {
    /** There is none: {@link #make} it. */
    ABSENT,
    UNDER_WAY,
    /** Its Job has no running pod, but it may still succeed. */
    STALLED,
    /** It is proven. */
    VERIFIED,
    /** It failed, or could not be proven; when its object is deleted there is none again. */
    FAILED
  }

  /** @param message for people */
  public record Progress(State state, String message) {}

  /** The name of one that is taken on an occasion, at a moment. */
  public static String name(Situation situation, String occasion, Instant at) {
    return situation.cluster().getMetadata().getName() + "-" + occasion + "-" + MOMENT.format(at);
  }

  /** How far the one of this name is. */
  public static Progress progress(Situation situation, String name) {
    Optional<KvorumBackup> found = situation.observation().backups().all().stream().filter(backup -> backup.getMetadata().getName().equals(name)).findFirst();
    if (found.isEmpty()) {
      return new Progress(State.ABSENT, "");
    }
    KvorumBackupStatus status = found.get().known();
    if (!found.get().getSpec().equals(spec(situation)) || Provenance.isAdopted(status) || beganTooEarly(name, status)) {
      return new Progress(State.FAILED, "KvorumBackup " + name + " was not taken for this purpose");
    }
    if (status.phase() == Phase.VERIFIED) {
      return new Progress(State.VERIFIED, "KvorumBackup " + name + " is verified");
    }
    String why = status.message().isEmpty() ? "" : ": " + status.message();
    boolean failed = status.phase().isFinal() || found.get().getMetadata().getDeletionTimestamp() != null;
    return failed
        ? new Progress(State.FAILED, "KvorumBackup " + name + " is not verified (" + status.phase().name().toLowerCase(Locale.ROOT) + ")" + why)
        : new Progress(status.reason().equals(Turns.STALLED) ? State.STALLED : State.UNDER_WAY, "KvorumBackup " + name + " is " + status.phase().name().toLowerCase(Locale.ROOT) + why);
  }

  /** The name ends with the moment at which the backup was wanted, so anyone can create it earlier. */
  private static boolean beganTooEarly(String name, KvorumBackupStatus status) {
    String wanted = name.substring(name.lastIndexOf('-') + 1);
    return Api.time(status.startedAt()).filter(began -> MOMENT.format(began).compareTo(wanted) < 0).isPresent();
  }

  private static KvorumBackupSpec spec(Situation situation) {
    return new KvorumBackupSpec(situation.cluster().getMetadata().getName(), Type.FULL, null, null, true, DeletionPolicy.RETAIN);
  }

  /** Makes it. */
  public static Action.CreateBackup make(Situation situation, String name) {
    String cluster = situation.cluster().getMetadata().getName();
    return new Action.CreateBackup(new BackupAction.CreateBackup(name, spec(situation), Map.of(ClusterKeys.CLUSTER.name(), cluster)));
  }
}
