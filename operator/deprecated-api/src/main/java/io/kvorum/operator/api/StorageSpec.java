package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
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
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record StorageSpec(
    @JsonPropertyDescription(
        "Size of each member's PVC, for example 8Gi, and at least 64Mi. Plan for twice the database quota. It can be raised, but not lowered.")
        @Required @ValidationRule(value = "quantity(string(self)).compareTo(quantity(string(oldSelf))) >= 0", message = "storage.size cannot be lowered, because volumes cannot shrink") @ValidationRule(value = "quantity(string(self)).compareTo(quantity('64Mi')) >= 0", message = "storage.size must be at least 64Mi") Quantity size,
    @JsonPropertyDescription(
        "The StorageClass of the PVCs. A change replaces the members one at a time. Default: new PVCs get the default StorageClass.")
        @Size(max = 253) String storageClassName,
    @JsonPropertyDescription("What happens to a PVC when its member is gone.")
        Retention retention,
    @JsonPropertyDescription("Additional labels for the members' PVCs. A change also applies to existing PVCs.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("Additional annotations for the members' PVCs. A change also applies to existing PVCs.")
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
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Retention(
      @JsonPropertyDescription("Whether the PVCs are kept (Retain) or deleted (Delete) when the cluster is deleted.")
          @Default("Retain") Policy whenDeleted,
      @JsonPropertyDescription(
          "Whether a PVC is kept (Retain) or deleted (Delete) when its member is removed or replaced. The other members have the same data.")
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
