package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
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
            "Size of each member's PVC, for example 8Gi, and at least 64Mi. Plan for twice the"
                + " database quota. A lower size applies only to new PVCs, because volumes cannot"
                + " shrink.")
        @Required
        @ValidationRule(
            value = "quantity(string(self)).compareTo(quantity('64Mi')) >= 0",
            message = "storage.size must be at least 64Mi")
        Quantity size,
    @JsonPropertyDescription(
            "The StorageClass of the PVCs. A change replaces the members one at a time. Default:"
                + " new PVCs get the default StorageClass.")
        @Size(max = 253)
        String storageClassName,
    @JsonPropertyDescription(
            "The VolumeAttributesClass of the PVCs, which sets their IOPS or throughput. A change"
                + " also applies to existing PVCs.")
        @Size(max = 253)
        String volumeAttributesClassName,
    @JsonPropertyDescription("What happens to a PVC when its member is gone.") Retention retention,
    @JsonPropertyDescription(
            "Additional labels for the members' PVCs. A change also applies to existing PVCs.")
        @Size(max = 64)
        Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription(
            "Additional annotations for the members' PVCs. A change also applies to existing PVCs.")
        @Size(max = 64)
        Map<String, @Size(max = 4096) String> annotations) {

  public StorageSpec {
    volumeAttributesClassName = Api.orEmpty(volumeAttributesClassName);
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
      @JsonPropertyDescription(
              "Whether the PVCs are kept (Retain) or deleted (Delete) when the cluster is deleted.")
          @Default("Retain")
          Policy whenDeleted,
      @JsonPropertyDescription(
              "Whether a PVC is kept (Retain) or deleted (Delete) when its member is removed or"
                  + " replaced. The other members have the same data.")
          @Default("Delete")
          Policy whenRemoved) {
    static final Retention DEFAULTS = new Retention(null, null);

    public Retention {
      whenDeleted = whenDeleted == null ? Policy.RETAIN : whenDeleted;
      whenRemoved = whenRemoved == null ? Policy.DELETE : whenRemoved;
    }
  }

  /** Whether a volume outlives its owner. */
  public enum Policy implements Api.Word {
    RETAIN,
    DELETE
  }
}
