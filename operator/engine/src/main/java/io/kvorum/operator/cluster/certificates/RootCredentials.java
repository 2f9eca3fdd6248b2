package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.util.Optional;
import java.util.stream.Stream;

/** Root's password: the one that is wanted, and the one that the store last accepted. */
public final class RootCredentials {
  private final ClusterSecrets secrets;
  private String lastProven = "";

  RootCredentials(ClusterSecrets secrets) {
    this.secrets = secrets;
  }

  /** Whether the operator creates the Secret. It does so only while authentication is wanted. */
  static boolean isManaged(KvorumCluster cluster) {
    return cluster.getSpec().wantsAuth()
        && cluster.rootSecret().equals(Names.rootCredentials(cluster.getMetadata().getName()));
  }

  public Optional<String> wanted(KvorumCluster cluster) {
    return Optional.of(secrets.value(cluster.rootSecret(), Secrets.PASSWORD))
        .filter(password -> !password.isEmpty());
  }

  public void createIfManaged(KvorumCluster cluster, String password) {
    if (isManaged(cluster)) {
      secrets.write(Secrets.credentials(cluster, password), Owners.controlledBy(cluster));
    }
  }

  /** Returns the wanted password until the store is known to have accepted it. */
  public Optional<String> unproven(KvorumCluster cluster) {
    return wanted(cluster)
        .filter(it -> cluster.getSpec().wantsAuth() && !proven(cluster).equals(Optional.of(it)));
  }

  /** Saves an accepted password, with which the operator logs in if root's Secret changes. */
  public void saveProven(KvorumCluster cluster, String password) {
    lastProven = password;
    Secret login = Secrets.operatorLogin(cluster, password);
    RefusedException.tolerate(() -> secrets.write(login, Owners.controlledBy(cluster)));
  }

  void restoreProven(KvorumCluster cluster) {
    if (!lastProven.isEmpty() && saved(cluster).isEmpty()) {
      saveProven(cluster, lastProven);
    }
  }

  Stream<StoreAccess.Login> logins(KvorumCluster cluster) {
    return Stream.concat(wanted(cluster).stream(), proven(cluster).stream())
        .map(password -> new StoreAccess.Login("root", password));
  }

  Optional<String> missingKey(KvorumCluster cluster) {
    return secrets
        .find(cluster.rootSecret())
        .filter(secret -> wanted(cluster).isEmpty() && !Owners.isOwner(cluster, secret))
        .map(_ -> cluster.rootSecret() + " has no key " + Secrets.PASSWORD);
  }

  private Optional<String> proven(KvorumCluster cluster) {
    return Optional.of(saved(cluster).orElse(lastProven))
        .filter(password -> !password.isEmpty() && !cluster.rootSecret().isEmpty());
  }

  private Optional<String> saved(KvorumCluster cluster) {
    String name = Names.operatorLogin(cluster.getMetadata().getName());
    return secrets.find(name).map(secret -> Secrets.value(secret, Secrets.PASSWORD));
  }
}
