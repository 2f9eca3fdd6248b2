package io.kvorum.operator;

import io.fabric8.kubernetes.api.model.Secret;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.runtime.kubernetes.UserCaches;
import io.kvorum.operator.users.UserSecret;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Watches KvorumUsers and their Secrets, and triggers a reconcile of their cluster's users. */
public final class UserInformers implements UserCaches {
  private volatile InformerEventSource<KvorumUser, KvorumCluster> users;
  private volatile InformerEventSource<Secret, KvorumCluster> secrets;

  List<EventSource<?, KvorumCluster>> sources(EventSourceContext<KvorumCluster> context) {
    users =
        new InformerEventSource<>(
            InformerEventSourceConfiguration.from(KvorumUser.class, KvorumCluster.class)
                .withName("users")
                .withSecondaryToPrimaryMapper(
                    user ->
                        Set.of(
                            new ResourceID(user.getSpec().clusterRef(), user.clusterNamespace())))
                .withNamespacesInheritedFromController()
                .build(),
            context);
    secrets =
        new InformerEventSource<>(
            InformerEventSourceConfiguration.from(Secret.class, KvorumCluster.class)
                .withName("user-secrets")
                .withLabelSelector(UserSecret.USER)
                .withSecondaryToPrimaryMapper(UserInformers::clusters)
                .withNamespacesInheritedFromController()
                .build(),
            context);
    return List.of(users, secrets);
  }

  private static Set<ResourceID> clusters(Secret secret) {
    Map<String, String> labels = secret.getMetadata().getLabels();
    String name = labels.get(UserSecret.CLUSTER);
    return name == null
        ? Set.of()
        : Set.of(new ResourceID(name, labels.get(UserSecret.CLUSTER_NAMESPACE)));
  }

  @Override
  public List<KvorumUser> users() {
    return users.list(user -> true).toList();
  }

  @Override
  public List<Secret> userSecrets(String namespace) {
    return secrets.list(namespace, secret -> true).toList();
  }
}
