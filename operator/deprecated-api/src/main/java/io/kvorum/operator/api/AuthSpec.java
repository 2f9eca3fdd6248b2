package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;

/** Users and roles. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record AuthSpec(
    @JsonPropertyDescription("Whether clients must authenticate. It requires TLS for clients, and can be enabled and disabled at any time.")
        @Default("false") Boolean enabled,
    @JsonPropertyDescription("Name of a Secret that has the root password under the key password. Default: the operator creates the Secret CLUSTER-root.")
        @Size(max = 253) String rootCredentialsSecretRef) {
  public AuthSpec {
    enabled = enabled != null && enabled;
  }
}
