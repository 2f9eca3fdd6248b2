package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn.Type;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** The cluster that a user wants, and how it is doing. */
@JsonClassDescription(
    "A KvorumCluster describes a Kvorum cluster: its members, version, storage and other settings."
        + " Only version and storage.size are required.")
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumclusters")
@ShortNames("kvc")
@Categories("kvorum")
@ValidationRule(
    value = "size(self.metadata.name) <= 40",
    message = "the name must have at most 40 characters, so that member names and DNS labels fit")
@ValidationRule(
    value = "oldSelf.hasValue() || self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    optionalOldSelf = true,
    message =
        "the name must start with a letter and have only lowercase letters, digits and hyphens,"
            + " because Services and hosts are named after it")
@ValidationRule(
    value =
        "!has(oldSelf.spec) || !has(oldSelf.spec.standby) || (has(self.spec) &&"
            + " has(self.spec.standby)) || !has(oldSelf.status) || !has(oldSelf.status.standby) ||"
            + " !has(oldSelf.status.standby.state) || oldSelf.status.standby.state in ['None',"
            + " 'Promoted']",
    message = "removing spec.standby does not promote a standby; run kubectl kvorum promote first")
@ValidationRule(
    value =
        "!has(self.spec) || !has(oldSelf.spec) || (has(oldSelf.status) &&"
            + " (has(oldSelf.status.clusterID) || (has(oldSelf.status.observedGeneration) &&"
            + " oldSelf.status.observedGeneration > 0 && !has(oldSelf.status.members) &&"
            + " !has(oldSelf.status.currentAction)) || (has(oldSelf.status.currentAction) &&"
            + " has(oldSelf.status.currentAction.target) && has(oldSelf.status.currentAction.step)"
            + " && oldSelf.status.currentAction.step == 'Create'))) || (has(self.spec.bootstrap) ?"
            + " has(oldSelf.spec.bootstrap) && self.spec.bootstrap == oldSelf.spec.bootstrap :"
            + " !has(oldSelf.spec.bootstrap))",
    message =
        "bootstrap cannot be changed until the cluster has started; wait, or create the cluster"
            + " again")
@AdditionalPrinterColumn(
    name = "Ready",
    jsonPath = ".status.conditions[?(@.type==\"Ready\")].status",
    type = Type.STRING)
@AdditionalPrinterColumn(name = "Members", jsonPath = ".status.summary", type = Type.STRING)
@AdditionalPrinterColumn(name = "Leader", jsonPath = ".status.leader.name", type = Type.STRING)
@AdditionalPrinterColumn(name = "Version", jsonPath = ".status.version.cluster", type = Type.STRING)
@AdditionalPrinterColumn(name = "Phase", jsonPath = ".status.phase", type = Type.STRING)
@AdditionalPrinterColumn(
    name = "Last Backup",
    jsonPath = ".status.backup.lastSuccessfulTime",
    type = Type.DATE)
@AdditionalPrinterColumn(name = "Age", jsonPath = ".metadata.creationTimestamp", type = Type.DATE)
@AdditionalPrinterColumn(
    name = "Tolerates",
    jsonPath = ".status.quorum.faultTolerance",
    type = Type.INTEGER,
    priority = 1)
@AdditionalPrinterColumn(
    name = "DB Size",
    jsonPath = ".status.storage.databaseSize",
    type = Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(
    name = "Doing",
    jsonPath = ".status.currentAction.type",
    type = Type.STRING,
    priority = 1)
@AdditionalPrinterColumn(
    name = "Standby",
    jsonPath = ".status.standby.state",
    type = Type.STRING,
    priority = 1)
public final class KvorumCluster extends KvorumResource<KvorumClusterSpec, KvorumClusterStatus>
    implements Namespaced {

  /** Returns the status, or an empty one if the operator has not written one yet. */
  public KvorumClusterStatus known() {
    return getStatus() == null ? KvorumClusterStatus.EMPTY : getStatus();
  }

  /** Whether the cluster is a read-only standby. Until a leader has reported, the spec decides. */
  public boolean readOnlyStandby() {
    return known().standby() == null
        ? getSpec().standby() != null
        : known().standby().state().readOnly();
  }

  /**
   * The version that members are started with: the wanted one, or the one before while the wanted
   * one cannot follow it.
   */
  public String acceptedVersion() {
    String target = known().version() == null ? "" : Api.orEmpty(known().version().target());
    return target.isEmpty() ? getSpec().version() : target;
  }

  /**
   * The secret with root's password: the one that the specification names or, by its name, the
   * operator's own; while authentication is to be switched off, the one that it was switched on
   * with; empty when it is neither wanted nor in force.
   */
  public String rootSecret() {
    if (!getSpec().wantsAuth()) {
      return known().memory().rootSecret();
    }
    String given = getSpec().auth().rootCredentialsSecretRef();
    return given == null || given.isEmpty() ? getMetadata().getName() + "-root" : given;
  }
}
