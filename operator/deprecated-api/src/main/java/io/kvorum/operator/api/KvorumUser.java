package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn.Type;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** A user of a cluster, its permissions, and the Secret with which an application connects. */
@JsonClassDescription(
    "A KvorumUser describes a user of a cluster and its permissions. The operator creates the user,"
        + " and a Secret with which an application connects.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumusers")
@ShortNames("kvu")
@Categories("kvorum")
@ValidationRule(
    value = "size(self.metadata.name) <= 50",
    message = "the name must have at most 50 characters, so that usernames fit into a certificate")
@AdditionalPrinterColumn(name = "Cluster", jsonPath = ".spec.clusterRef", type = Type.STRING)
@AdditionalPrinterColumn(name = "Username", jsonPath = ".status.username", type = Type.STRING)
@AdditionalPrinterColumn(name = "Secret", jsonPath = ".status.secretName", type = Type.STRING)
@AdditionalPrinterColumn(
    name = "Ready",
    jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
    type = Type.STRING)
@AdditionalPrinterColumn(
    name = "Reason",
    jsonPath = ".status.conditions[?(@.type==\"Ready\")].reason",
    type = Type.STRING)
@AdditionalPrinterColumn(name = "Issued", jsonPath = ".status.issueTime", type = Type.DATE)
@AdditionalPrinterColumn(
    name = "Next Rotation",
    jsonPath = ".status.nextRotationTime",
    type = Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(name = "Age", jsonPath = ".metadata.creationTimestamp", type = Type.DATE)
public final class KvorumUser extends CustomResource<KvorumUserSpec, KvorumUserStatus>
    implements Namespaced {
  /** Annotation: each new value rotates the credentials once. */
  public static final String ROTATE = Api.GROUP + "/rotate";

  /** The status, or an empty one if the operator has not written one yet. */
  public KvorumUserStatus known() {
    return getStatus() == null ? KvorumUserStatus.EMPTY : getStatus();
  }

  /** The namespace of its cluster. */
  public String clusterNamespace() {
    String given = getSpec().clusterNamespace();
    return given.isEmpty() ? getMetadata().getNamespace() : given;
  }

  /** The name of its Secret. */
  public String secretName() {
    String given = getSpec().secretName();
    return given.isEmpty() ? "kvorum-user-" + getMetadata().getName() : given;
  }
}
