package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.PodList;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserStatus;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.users.plan.SecretConsumer;
import io.kvorum.operator.users.plan.UserStatus;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Reads and writes KvorumUsers and their Secrets on the API server, bypassing the caches. */
public final class UserObjects {
  private static final Logger LOG = Logger.getLogger(UserObjects.class.getName());
  private static final long PODS_PER_PAGE = 100;

  private final KubernetesClient client;
  private final EventPublisher events;

  public UserObjects(Installation installation) {
    this.client = installation.client();
    this.events = new EventPublisher(client, installation.clock(), installation.instance());
  }

  /**
   * Whether the operator can watch KvorumUsers. It cannot if it was upgraded without its CRDs or
   * its RBAC rules, and must then still manage clusters.
   *
   * @param namespaces the watched namespaces, or none for all
   */
  public static boolean served(KubernetesClient client, Set<String> namespaces) {
    var one = new ListOptionsBuilder().withLimit(1L).build();
    try {
      if (namespaces.isEmpty()) {
        client.resources(KvorumUser.class).inAnyNamespace().list(one);
      }
      namespaces.forEach(name -> client.resources(KvorumUser.class).inNamespace(name).list(one));
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_NOT_FOUND
          && e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      LOG.log(
          Level.WARNING,
          "KvorumUsers are not managed, because {0}. Then restart the operator.",
          e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
              ? "their CRD is not installed. Run: kubectl apply --server-side --force-conflicts -f"
                  + " crds/"
              : "the operator may not list them. Apply the RBAC rules of this version");
      return false;
    }
  }

  Optional<KvorumUser> user(String namespace, String name) {
    return Optional.ofNullable(
        client.resources(KvorumUser.class).inNamespace(namespace).withName(name).get());
  }

  Optional<Secret> secret(KvorumUser user) {
    return Optional.ofNullable(
        client
            .secrets()
            .inNamespace(user.getMetadata().getNamespace())
            .withName(user.secretName())
            .get());
  }

  List<Secret> secrets(String namespace, String user) {
    return client
        .secrets()
        .inNamespace(namespace)
        .withLabel(UserKeys.USER.name(), user)
        .list()
        .getItems();
  }

  /** Goes through the running pods of the user's namespace, one page at a time. */
  List<SecretConsumer> consumers(KvorumUser user, Set<String> keys) {
    List<SecretConsumer> found = new ArrayList<>();
    String next = null;
    do {
      PodList page =
          client
              .pods()
              .inNamespace(user.getMetadata().getNamespace())
              .list(new ListOptionsBuilder().withLimit(PODS_PER_PAGE).withContinue(next).build());
      page.getItems().forEach(pod -> found.addAll(SecretConsumer.in(pod, user.secretName(), keys)));
      next = page.getMetadata().getContinue();
    } while (next != null && !next.isEmpty());
    return found;
  }

  /** Creates the Secret, or changes it if it still is the version that was read. */
  void write(Optional<Secret> stored, Secret wanted, boolean dryRun) {
    if (stored.isEmpty()) {
      client.resource(wanted).dryRun(dryRun).create();
      return;
    }
    Secret before = stored.get();
    Map<String, Object> metadata =
        Map.of(
            "resourceVersion", before.getMetadata().getResourceVersion(),
            "ownerReferences", wanted.getMetadata().getOwnerReferences(),
            "labels", replacing(before.getMetadata().getLabels(), wanted.getMetadata().getLabels()),
            "annotations",
                replacing(
                    before.getMetadata().getAnnotations(), wanted.getMetadata().getAnnotations()));
    PatchContext merge = PatchContext.of(PatchType.JSON_MERGE);
    merge.setDryRun(dryRun ? List.of("All") : null);
    client
        .resource(before)
        .patch(
            merge,
            json(
                Map.of(
                    "metadata", metadata, "data", replacing(before.getData(), wanted.getData()))));
  }

  /** The part of a JSON merge patch that turns one map into the other. */
  private static Map<String, String> replacing(
      Map<String, String> before, Map<String, String> after) {
    Map<String, String> patch = new HashMap<>(after);
    before.keySet().forEach(key -> patch.putIfAbsent(key, null));
    return patch;
  }

  /** Sets {@code kvorum.io/secret-written-for}, and returns the object's new version. */
  KvorumUser mark(KvorumUser user, String marker) {
    Map<String, Object> metadata =
        Map.of(
            "resourceVersion",
            user.getMetadata().getResourceVersion(),
            "annotations",
            Map.of(UserKeys.SECRET_WRITTEN_FOR.name(), marker));
    return client
        .resource(user)
        .patch(PatchContext.of(PatchType.JSON_MERGE), json(Map.of("metadata", metadata)));
  }

  /** Writes the status if it differs, and publishes the Warnings that follow from the change. */
  public void writeStatus(KvorumUser user, KvorumUserStatus status) {
    if (status.equals(user.known())) {
      return;
    }
    KvorumUser changed = client.getKubernetesSerialization().clone(user);
    changed.setStatus(status);
    client.resource(changed).updateStatus();
    UserStatus.warnings(user.known(), status).forEach(event -> events.publish(event, user));
  }

  private String json(Object value) {
    return client.getKubernetesSerialization().asJson(value);
  }
}
