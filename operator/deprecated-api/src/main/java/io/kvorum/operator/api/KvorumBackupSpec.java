package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;

/** One run, never changed after it was asked for. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumBackupSpec(
    String clusterRef,
    Type type,
    BackupSpec.Destination destination,
    String encryptionKeySecretRef,
    Boolean verify,
    DeletionPolicy deletionPolicy) {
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
