package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.KubernetesJson;

/** The edits that the operator advises. Plain kubectl could not check the fingerprint first. */
record ClusterEdits(KvorumCluster cluster, KubernetesClient client) {
  void annotate(String change) {
    String[] parts = change.split("=", 2);
    if (parts.length == 2) {
      patch(cluster, "annotations", parts[0], parts[1]);
    } else if (change.endsWith("-")) {
      patch(cluster, "annotations", change.substring(0, change.length() - 1), null);
    } else {
      throw new PluginException("give KEY=VALUE to set an annotation, or KEY- to remove it");
    }
  }

  void exclude(String claim) {
    var members = client.resources(KvorumMember.class).inNamespace(namespace()).list().getItems();
    if (members.stream().anyMatch(one -> one.getSpec().volumeClaimName().equals(claim))) {
      throw new PluginException("a member uses " + claim + "; name a PVC from the status message");
    }
    patch(own(PersistentVolumeClaim.class, claim), "labels", ClusterKeys.CLUSTER.name(), null);
  }

  void deleteMember(String member) {
    client.resource(own(KvorumMember.class, member)).delete();
  }

  private HasMetadata own(Class<? extends HasMetadata> kind, String name) {
    HasMetadata found = client.resources(kind).inNamespace(namespace()).withName(name).get();
    String owner = cluster.getMetadata().getName();
    if (found == null
        || !owner.equals(found.getMetadata().getLabels().get(ClusterKeys.CLUSTER.name()))) {
      throw new PluginException(
          "%s has no %s %s; check the name".formatted(owner, kind.getSimpleName(), name));
    }
    return found;
  }

  private String namespace() {
    return cluster.getMetadata().getNamespace();
  }

  /** A null value removes the key. The API server refuses an object with another UID. */
  private void patch(HasMetadata object, String field, String key, String value) {
    var patch = KubernetesJson.mapper().createObjectNode();
    var metadata = patch.putObject("metadata").put("uid", object.getMetadata().getUid());
    metadata.putObject(field).put(key, value);
    client.resource(object).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }
}
