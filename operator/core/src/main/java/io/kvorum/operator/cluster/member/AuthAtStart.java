package io.kvorum.operator.cluster.member;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.List;
import java.util.Map;

/**
 * Makes a member enable authentication itself, with the root password of the cluster's Secret,
 * before it accepts a client.
 *
 * <p>The pod takes the variable that asks for this from a key of its ConfigMap, which the kubelet
 * reads at each start of the container. The operator removes the key once authentication is in
 * force. A later restart therefore undoes no change of the password or of {@code auth.enabled}, and
 * no pod has to be replaced.
 */
public final class AuthAtStart {
  /** Members of releases that do not know the variable ignore it. */
  public static final String VARIABLE = "KVORUM_AUTH_ROOT_PASSWORD_FILE";

  private static final String VOLUME = "root-password";
  private static final String MOUNT = "/etc/kvorum/root";

  private AuthAtStart() {}

  /** Whether authentication is wanted, and the data that a member starts with may lack it. */
  public static boolean isRequired(KvorumCluster cluster) {
    return cluster.getSpec().wantsAuth()
        && (pending(cluster) || cluster.known().memory().rootSecret().isEmpty());
  }

  private static boolean pending(KvorumCluster cluster) {
    CurrentAction action = cluster.known().currentAction();
    return action != null
        && (action.type() == CurrentAction.Type.RESTORE_IN_PLACE
            || action.type() == CurrentAction.Type.ENABLE_AUTH);
  }

  /**
   * Whether the data is known to have authentication: the cluster's own, or that of a standby's
   * source.
   */
  public static boolean isInForce(KvorumCluster cluster) {
    StandbyStatus standby = cluster.known().standby();
    return !isRequired(cluster) || (standby != null && standby.authEnabled() && !pending(cluster));
  }

  /** Returns the entries for a member's ConfigMap. */
  static Map<String, String> configData(KvorumCluster cluster) {
    // A member reads the password at its start and sets it at the promotion, when it may be
    // outdated. A source that needs a login passes its authentication on anyway.
    boolean fromSource =
        cluster.readOnlyStandby()
            && StandbySource.withLogin(cluster.getSpec()).isPresent()
            && !pending(cluster);
    return isRequired(cluster) && !fromSource
        ? Map.of(VARIABLE, MOUNT + "/" + Secrets.PASSWORD)
        : Map.of();
  }

  static Container container(KvorumCluster cluster, String member, Container plain) {
    if (!isRequired(cluster)) {
      return plain;
    }
    return new ContainerBuilder(plain)
        .addNewEnv()
        .withName(VARIABLE)
        .withNewValueFrom()
        .withNewConfigMapKeyRef(VARIABLE, Names.config(member), true)
        .endValueFrom()
        .endEnv()
        .addToVolumeMounts(BackupStorage.mount(VOLUME, MOUNT))
        .build();
  }

  static List<Volume> volumes(KvorumCluster cluster) {
    if (!isRequired(cluster)) {
      return List.of();
    }
    Volume volume = BackupStorage.secretFile(VOLUME, cluster.rootSecret(), Secrets.PASSWORD);
    // The pod may outlive this Secret. While the password is required, the member refuses to start
    // without it.
    volume.getSecret().setOptional(true);
    return List.of(volume);
  }
}
