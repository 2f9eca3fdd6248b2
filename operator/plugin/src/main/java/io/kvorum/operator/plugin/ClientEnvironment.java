package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.operator.cluster.member.StandbySource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A cluster's CAs and root credentials, as the variables that etcdctl and kvorum read. */
record ClientEnvironment(KubernetesClient client, KvorumCluster cluster) {
  /** Reads only the Secrets that are needed beside the flags that the user has given. */
  Map<ConnectionFlag, String> variables(Set<ConnectionFlag> given) throws IOException {
    Map<ConnectionFlag, String> variables = new EnumMap<>(ConnectionFlag.class);
    String name = cluster.getMetadata().getName();
    TlsSpec.Plane tls = cluster.getSpec().tls().client();
    if (tls.mode() == TlsSpec.Mode.SECRET) {
      // The user's certificate need not name 127.0.0.1. The API server has identified the pod.
      variables.put(ConnectionFlag.INSECURE_SKIP_TLS_VERIFY, "true");
    } else if (tls.on()) {
      var cas = client.configMaps().inNamespace(namespace()).withName(Names.trust(name)).get();
      String pem = cas == null ? "" : cas.getData().getOrDefault(Secrets.AUTHORITY, "");
      variables.put(ConnectionFlag.CACERT, file(require(pem, "ConfigMap " + Names.trust(name))));
    }
    if (given.contains(ConnectionFlag.CERT)) {
      return variables;
    }
    if (tls.on() && tls.clientAuth() == TlsSpec.ClientAuth.REQUIRED) {
      String own = Names.operatorCertificate(name);
      variables.put(ConnectionFlag.CERT, file(secret(own, Secrets.CERTIFICATE)));
      variables.put(ConnectionFlag.KEY, file(secret(own, Secrets.KEY)));
    }
    if (given.contains(ConnectionFlag.USER) || given.contains(ConnectionFlag.AUTH_JWT_TOKEN)) {
      return variables;
    }
    // A standby has its source's users.
    Optional<StandbySpec> source =
        StandbySource.withLogin(cluster.getSpec()).filter(_ -> cluster.readOnlyStandby());
    String login = source.map(StandbySpec::passwordSecretRef).orElse(cluster.rootSecret());
    if (!login.isEmpty()) {
      variables.put(ConnectionFlag.USER, source.map(StandbySpec::username).orElse("root"));
      variables.put(ConnectionFlag.PASSWORD, secret(login, Secrets.PASSWORD));
    }
    return variables;
  }

  String namespace() {
    return cluster.getMetadata().getNamespace();
  }

  private String secret(String name, String key) {
    Secret secret = client.secrets().inNamespace(namespace()).withName(name).get();
    return require(secret == null ? "" : Secrets.value(secret, key), "Secret " + name);
  }

  private static String require(String value, String source) {
    if (value.isEmpty()) {
      throw new PluginException(
          "the " + source + " is missing or incomplete; kubectl kvorum status shows why");
    }
    return value;
  }

  /** Returns a file that only this user can read, and that ends with this process. */
  private static String file(String pem) throws IOException {
    Path file = Files.createTempFile("kubectl-kvorum", ".pem");
    file.toFile().deleteOnExit();
    return Files.writeString(file, pem).toString();
  }
}
