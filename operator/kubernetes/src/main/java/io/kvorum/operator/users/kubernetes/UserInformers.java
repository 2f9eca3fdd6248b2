package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Watches KvorumUsers and their Secrets, and triggers a reconcile of their cluster's users. */
public final class UserInformers implements UserCaches {
  private volatile InformerEventSource<KvorumUser, KvorumCluster> users;
  private volatile InformerEventSource<Secret, KvorumCluster> secrets;

  List<EventSource<?, KvorumCluster>> sources(EventSourceContext<KvorumCluster> context) {
    users =
        Informers.indexed(
            Informers.paged(KvorumUser.class, KvorumCluster.class).withName("users"),
            user ->
                Optional.of(new ClusterRef(user.clusterNamespace(), user.getSpec().clusterRef())),
            context);
    var labelled =
        Informers.paged(Secret.class, KvorumCluster.class).withLabelSelector(UserKeys.USER.name());
    secrets = Informers.indexed(labelled.withName("user-secrets"), UserInformers::cluster, context);
    return List.of(users, secrets);
  }

  private static Optional<ClusterRef> cluster(Secret secret) {
    Map<String, String> labels = secret.getMetadata().getLabels();
    return Optional.ofNullable(labels.get(UserKeys.USER_OF.name()))
        .map(name -> new ClusterRef(labels.get(UserKeys.USER_OF_NAMESPACE.name()), name));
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
