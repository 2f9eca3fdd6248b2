package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn.Type;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** Something to be done once, never changed after it was asked for. */
@JsonClassDescription(
    "A KvorumOperation requests a one-time task on a cluster. Set spec.clusterRef and exactly one"
        + " task. It is immutable, but can be deleted.")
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
public final class KvorumOperation
    extends KvorumResource<KvorumOperationSpec, KvorumOperationStatus> implements Namespaced {
  /** Returns the status, or an empty one if the operator has not written one yet. */
  public KvorumOperationStatus known() {
    return getStatus() == null ? KvorumOperationStatus.EMPTY : getStatus();
  }
}
