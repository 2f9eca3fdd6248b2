package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.Map;

/** Metadata of the Jobs and pods that run one command for a cluster and then exit. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record JobTemplate(
    @JsonPropertyDescription("Additional labels, for example {sidecar.istio.io/inject: \"false\"}.")
        @Size(max = 64)
        Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("Additional annotations, for example {linkerd.io/inject: disabled}.")
        @Size(max = 64)
        Map<String, @Size(max = 4096) String> annotations) {
  /** The template without labels or annotations. */
  public static final JobTemplate NONE = new JobTemplate(null, null);

  public JobTemplate {
    labels = labels == null ? Map.of() : Map.copyOf(labels);
    annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
  }
}
