package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** What the leader of a standby has reported. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record StandbyStatus(
    @JsonPropertyDescription(
            "Seeding (it loads a snapshot of the source), Following, Diverged (the source has other"
                + " data), Promoted, or None (it has its own data and does not follow).")
        State state,
    @JsonPropertyDescription("The endpoints of the source that the leader uses.") @Size(max = 16)
        List<@Size(max = 300) String> source,
    @JsonPropertyDescription("The revision of the standby.") Long revision,
    @JsonPropertyDescription("The newest revision that the standby has seen at the source.")
        Long sourceRevision,
    @JsonPropertyDescription("How many revisions the standby lags behind sourceRevision.")
        Long lagRevisions,
    @JsonPropertyDescription(
            "How long ago the standby last had everything that the source had. It grows while the"
                + " source cannot be reached.")
        Long lagSeconds,
    @JsonPropertyDescription(
            "The newest revision at which the data of both clusters was compared and equal.")
        Long verifiedRevision,
    @JsonPropertyDescription("The revision at which the cluster was promoted, or 0.")
        Long promotedRevision,
    @JsonPropertyDescription(
            "Whether authentication is enabled. On a standby, the source decides this.")
        Boolean authEnabled,
    @JsonPropertyDescription("Why the standby does not follow at the moment.")
        @Size(max = Api.MESSAGE)
        String problem,
    @JsonPropertyDescription(
            "When these values last changed. The numbers are updated at most every 10 seconds.")
        @Size(max = 64)
        String updateTime) {

  public StandbyStatus {
    state = state == null ? State.NONE : state;
    source = source == null ? List.of() : List.copyOf(source);
    revision = revision == null ? 0 : revision;
    sourceRevision = sourceRevision == null ? 0 : sourceRevision;
    lagRevisions = lagRevisions == null ? 0 : lagRevisions;
    lagSeconds = lagSeconds == null ? 0 : lagSeconds;
    verifiedRevision = verifiedRevision == null ? 0 : verifiedRevision;
    promotedRevision = promotedRevision == null ? 0 : promotedRevision;
    authEnabled = authEnabled != null && authEnabled;
    problem = Api.orEmpty(problem);
    updateTime = Api.orEmpty(updateTime);
  }

  /** The states of the store's Standby service. */
  public enum State {
    @JsonProperty("None")
    NONE,
    @JsonProperty("Seeding")
    SEEDING,
    @JsonProperty("Following")
    FOLLOWING,
    @JsonProperty("Diverged")
    DIVERGED,
    @JsonProperty("Promoted")
    PROMOTED;

    /** Whether the cluster is a standby in this state, and so refuses writes. */
    public boolean readOnly() {
      return this != NONE && this != PROMOTED;
    }
  }
}
