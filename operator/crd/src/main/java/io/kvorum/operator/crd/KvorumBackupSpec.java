package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

/** One run, never changed after it was asked for. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "self == oldSelf", message = "a backup cannot be changed")
@ValidationRule(
    value = "!has(self.encryptionKeySecretRef) || has(self.destination)",
    message = "encryptionKeySecretRef requires a destination")
public record KvorumBackupSpec(
    @JsonPropertyDescription("Name of the KvorumCluster in the same namespace.")
        @Required
        @Size(min = 1, max = 40)
        String clusterRef,
    @JsonPropertyDescription(
            "Full backs up all data. Delta is an incremental backup of the writes since the"
                + " previous backup. A delta that has no backup to build on becomes a full backup.")
        @Default("Full")
        Type type,
    @JsonPropertyDescription(
            "Where the backup is stored. Default: the cluster's spec.backup.destination.")
        BackupSpec.Destination destination,
    @JsonPropertyDescription(
            "Name of a Secret with the encryption key, in the same format as for the cluster's"
                + " spec.backup. It requires destination. If destination is not set, the cluster's"
                + " key is used.")
        @Size(max = 253)
        String encryptionKeySecretRef,
    @JsonPropertyDescription(
            "Whether the backup is restored into a temporary directory and compared with the live"
                + " data. Only this proves that it can be restored.")
        @Default("false")
        Boolean verify,
    @JsonPropertyDescription(
            "Whether the stored data is kept (Retain) or deleted (Delete) when this resource is"
                + " deleted.")
        @Default("Retain")
        DeletionPolicy deletionPolicy) {
  public KvorumBackupSpec {
    type = type == null ? Type.FULL : type;
    encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
    verify = verify != null && verify;
    deletionPolicy = deletionPolicy == null ? DeletionPolicy.RETAIN : deletionPolicy;
  }

  /** What is taken. */
  public enum Type implements Api.Word {
    /** Everything. */
    FULL,
    /** What was committed since the backup before. */
    DELTA
  }

  /** What becomes of an artefact. */
  public enum DeletionPolicy implements Api.Word {
    /** It is deleted with its object. */
    DELETE,
    /** It stays. */
    RETAIN
  }
}
