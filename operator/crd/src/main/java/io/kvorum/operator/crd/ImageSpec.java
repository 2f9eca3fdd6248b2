package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import java.util.Map;

/** Where the members' image comes from; its tag is the version. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record ImageSpec(
    @JsonPropertyDescription(
            "The image without its tag, for example registry.example/mirror/kvorum. The tag is"
                + " spec.version. Default: the operator's default image.")
        @Size(max = 512)
        String repository,
    @JsonPropertyDescription(
            "The image digest of each version, for policies that require one, for example {0.9.0:"
                + " \"sha256:...\"}. A version that is not listed is pulled by its tag.")
        @Size(max = 64)
        Map<String, @Pattern("^sha256:[0-9a-f]{64}$") @Size(max = 71) String> digests,
    @JsonPropertyDescription("The image pull policy.") PullPolicy pullPolicy,
    @JsonPropertyDescription(
            "Names of image pull Secrets in this namespace. Default: those that the operator was"
                + " installed with.")
        @Size(max = 16)
        List<@Size(max = 253) String> pullSecrets) {
  /** The operator's default image. */
  public static final ImageSpec DEFAULTS = new ImageSpec("", null, null, List.of());

  public ImageSpec {
    repository = Api.orEmpty(repository);
    digests = digests == null ? Map.of() : Map.copyOf(digests);
    pullPolicy = pullPolicy == null ? PullPolicy.IF_NOT_PRESENT : pullPolicy;
    pullSecrets = pullSecrets == null ? List.of() : List.copyOf(pullSecrets);
  }

  /** When the image is pulled. */
  public enum PullPolicy implements Api.Word {
    ALWAYS,
    IF_NOT_PRESENT,
    NEVER
  }
}
