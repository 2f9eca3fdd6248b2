package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;

/** What happens before everything goes. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record DeletionSpec(
    @JsonPropertyDescription("Whether a backup is taken and verified before a deleted or hibernated cluster stops. It requires backup.destination.")
        @Default("false") Boolean finalBackup,
    @JsonPropertyDescription(
        "Deletion protection. While it is true, requests to delete the cluster, its members' PVCs or its CAs are rejected. If the cluster is "
            + "deleted anyway, its members keep running until this is set to false.")
        @Default("false") Boolean protect) {
  public DeletionSpec {
    protect = protect != null && protect;
    finalBackup = finalBackup != null && finalBackup;
  }
}
