package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import java.util.Map;

/** The members' volumes. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record StorageSpec(
    @JsonPropertyDescription(
        "Size of each member's volume, for example 8Gi, at least 64Mi. Plan twice the quota of the database. It can grow and never shrink.")
        @Required @ValidationRule(value = "quantity(string(self)).compareTo(quantity(string(oldSelf))) >= 0", message = "volumes only grow") @ValidationRule(value = "quantity(string(self)).compareTo(quantity('64Mi')) >= 0", message = "a volume has at least 64Mi") Quantity size,
    @JsonPropertyDescription(
        "Storage class of the volumes. A change replaces the members one at a time. Without it, new volumes get the default class of the Kubernetes "
            + "cluster.")
        @Size(max = 253) String storageClassName,
    @JsonPropertyDescription("What happens to volumes whose member is gone.")
        Retention retention,
    @JsonPropertyDescription("More labels of the members' PVCs. A change also reaches the PVCs that exist.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("More annotations of the members' PVCs. A change also reaches the PVCs that exist.")
        @Size(max = 64) Map<String, @Size(max = 4096) String> annotations) {

  public StorageSpec {
    labels = labels == null ? Map.of() : Map.copyOf(labels);
    annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
    retention = retention == null ? Retention.DEFAULTS : retention;
  }

  /** Size in bytes. */
  public long bytes() {
    return size.getNumericalAmount().longValue();
  }

  /** What happens to volumes. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Retention(
      @JsonPropertyDescription("Whether the volumes stay when the cluster is deleted: Retain or Delete.")
          @Default("Retain") Policy whenDeleted,
      @JsonPropertyDescription("Whether a volume stays when its member is removed or replaced: Retain or Delete. The other members have its data.")
          @Default("Delete") Policy whenRemoved) {
    static final Retention DEFAULTS = new Retention(null, null);

    public Retention {
      whenDeleted = whenDeleted == null ? Policy.RETAIN : whenDeleted;
      whenRemoved = whenRemoved == null ? Policy.DELETE : whenRemoved;
    }
  }

  /** Whether a volume outlives its owner. */
  public enum Policy {
    @JsonProperty("Retain")
    RETAIN,
    @JsonProperty("Delete")
    DELETE
  }
}
