package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn.Type;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** Something to be done once, never changed after it was asked for. */
@JsonClassDescription(
    "A KvorumOperation requests a one-time task on a cluster. Set spec.clusterRef and exactly one task. It is immutable, but can be deleted.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumoperations")
@ShortNames("kvo")
@Categories("kvorum")
@AdditionalPrinterColumn(name = "Cluster", jsonPath = ".spec.clusterRef", type = Type.STRING)
@AdditionalPrinterColumn(name = "Type", jsonPath = ".status.type", type = Type.STRING)
@AdditionalPrinterColumn(name = "Phase", jsonPath = ".status.phase", type = Type.STRING)
@AdditionalPrinterColumn(name = "Step", jsonPath = ".status.step", type = Type.STRING)
@AdditionalPrinterColumn(name = "Age", jsonPath = ".metadata.creationTimestamp", type = Type.DATE)
public final class KvorumOperation extends CustomResource<KvorumOperationSpec, KvorumOperationStatus> implements Namespaced {
  /** Annotation of a promote operation. With "true", it does not wait to see whether clients still renew leases at the source. */
  public static final String SKIP_LEASE_CHECK = Api.GROUP + "/skip-lease-check";

  /** Annotation of a follow operation. With "true", the standby takes the keys and users of a source that it cannot prove to be right. */
  public static final String ACCEPT_SOURCE = Api.GROUP + "/accept-source";

  /** Annotation with the person who requested an operation or a backup in the console. */
  public static final String REQUESTED_BY = Api.GROUP + "/requested-by";
}
