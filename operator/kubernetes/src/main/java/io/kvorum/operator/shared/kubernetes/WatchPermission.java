package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Asks whether the operator may run an informer. Roles that users maintain can lack some watches,
 * and an informer without its permission would stop the operator.
 *
 * @param namespaces the namespaces to watch; an empty name stands for all
 */
record WatchPermission(KubernetesClient client, Set<String> namespaces) {
  private static final Logger LOG = Logger.getLogger(WatchPermission.class.getName());

  /** Returns whether the kind may be listed and watched, and logs a warning if not. */
  boolean isGranted(Class<? extends HasMetadata> kind) {
    boolean granted =
        namespaces.stream()
            .allMatch(one -> allows(kind, one, "list") && allows(kind, one, "watch"));
    if (!granted) {
      LOG.log(
          Level.WARNING,
          "the operator may not list and watch {0}, so it polls them and sends more"
              + " requests; grant both verbs as the current chart does, and restart the operator",
          HasMetadata.getPlural(kind));
    }
    return granted;
  }

  private boolean allows(Class<? extends HasMetadata> kind, String namespace, String verb) {
    var review =
        new SelfSubjectAccessReviewBuilder()
            .withNewSpec()
            .withNewResourceAttributes()
            .withGroup(HasMetadata.getGroup(kind))
            .withResource(HasMetadata.getPlural(kind))
            .withNamespace(namespace)
            .withVerb(verb)
            .endResourceAttributes()
            .endSpec()
            .build();
    return client
        .authorization()
        .v1()
        .selfSubjectAccessReview()
        .create(review)
        .getStatus()
        .getAllowed();
  }
}
