package io.kvorum.operator.cluster.certificates;

import io.kvorum.operator.cluster.member.StandbySource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.StoreAccess.Login;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The credentials of a standby's source, and how they relate to the cluster's own. */
public final class StandbyCredentials {
  private final ClusterSecrets secrets;
  private final RootCredentials root;
  private final Function<KvorumCluster, String> trustedCas;

  StandbyCredentials(
      ClusterSecrets secrets, RootCredentials root, Function<KvorumCluster, String> trustedCas) {
    this.secrets = secrets;
    this.root = root;
    this.trustedCas = trustedCas;
  }

  /** Lists the missing Secrets and keys. None is needed after the promotion. */
  Stream<String> missing(KvorumCluster cluster) {
    return StandbySource.files(cluster.getSpec()).stream()
        .filter(it -> cluster.readOnlyStandby() && secrets.value(it.secret(), it.key()).isEmpty())
        .map(it ->
            secrets.find(it.secret()).isPresent()
                ? it.secret() + " has no key " + it.key()
                : it.secret());
  }

  /** A standby has the source's passwords, even after its promotion until root gets its own. */
  List<Login> withSourceLogin(KvorumCluster cluster, Stream<Login> own) {
    Stream<Login> source = login(cluster).stream();
    Stream<Login> ordered =
        cluster.readOnlyStandby() ? Stream.concat(source, own) : Stream.concat(own, source);
    return ordered.distinct().toList();
  }

  /** Returns root's password at the source, if the standby logs in with it. */
  public Optional<String> rootPassword(KvorumCluster cluster) {
    return login(cluster)
        .filter(login -> cluster.readOnlyStandby() && login.user().equals("root"))
        .map(Login::password);
  }

  private Optional<Login> login(KvorumCluster cluster) {
    return StandbySource.withLogin(cluster.getSpec())
        .map(
            it -> new Login(it.username(), secrets.value(it.passwordSecretRef(), Secrets.PASSWORD)))
        .filter(login -> !login.password().isEmpty());
  }

  /** Says whether the source's root password and CA would stop working after the promotion. */
  public List<String> differencesFromSource(KvorumCluster cluster, boolean authEnabled) {
    if (!cluster.readOnlyStandby() || cluster.getSpec().standby() == null) {
      return List.of();
    }
    List<String> differences = new ArrayList<>();
    if (authEnabled
        && cluster.getSpec().wantsAuth()
        && !root.wanted(cluster).equals(rootPassword(cluster))) {
      differences.add(
          "the promotion gives root the password in the Secret "
              + cluster.rootSecret()
              + "; put the source's password there if clients log in as root");
    }
    String sourceCa =
        secrets
            .value(cluster.getSpec().standby().caSecretRef(), Secrets.AUTHORITY)
            .replaceAll("\\s", "");
    if (!trustedCas.apply(cluster).replaceAll("\\s", "").contains(sourceCa)) {
      differences.add(
          "this cluster does not use the source's CA, so clients need ca.crt and their client"
              + " certificates from this site's Secrets");
    }
    return List.copyOf(differences);
  }
}
