package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

/** One run, never changed after it was asked for. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "self == oldSelf", message = "a backup cannot be changed")
@ValidationRule(value = "!has(self.encryptionKeySecretRef) || has(self.destination)", message = "encryptionKeySecretRef goes with a destination")
public record KvorumBackupSpec(
    @JsonPropertyDescription("Name of the KvorumCluster, in the same namespace.")
        @Required @Size(min = 1, max = 40) String clusterRef,
    @JsonPropertyDescription("Full for everything, Delta for what was written since the backup before. A delta that has none to build on becomes a full one.")
        @Default("Full") Type type,
    @JsonPropertyDescription("Where it goes. Without it: where the cluster's spec.backup.destination says.")
        BackupSpec.Destination destination,
    @JsonPropertyDescription(
        "Name of a Secret with the key to encrypt it with, see the cluster's spec.backup. Only with a destination of its own; otherwise the cluster's "
            + "counts.")
        @Size(max = 253) String encryptionKeySecretRef,
    @JsonPropertyDescription("Restore it in a place of its own afterwards and compare. Only that proves that it can be restored.")
        @Default("false") Boolean verify,
    @JsonPropertyDescription("What happens to the stored data when this object is deleted: Retain or Delete.")
        @Default("Retain") DeletionPolicy deletionPolicy) {
  public KvorumBackupSpec {
    type = type == null ? Type.FULL : type;
    encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
    verify = verify != null && verify;
    deletionPolicy = deletionPolicy == null ? DeletionPolicy.RETAIN : deletionPolicy;
  }

  /** What is taken. */
  public enum Type {
    /** Everything. */
    @JsonProperty("Full")
    FULL,
    /** What was committed since the backup before. */
    @JsonProperty("Delta")
    DELTA
  }

  /** What becomes of an artefact. */
  public enum DeletionPolicy {
    /** It is deleted with its object. */
    @JsonProperty("Delete")
    DELETE,
    /** It stays. */
    @JsonProperty("Retain")
    RETAIN
  }
}
