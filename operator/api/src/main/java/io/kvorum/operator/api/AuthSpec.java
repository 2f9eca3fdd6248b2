package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;

/** Users and roles. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record AuthSpec(
    @JsonPropertyDescription("Whether clients must log in. It needs TLS for clients, and can be switched on and off at any time.")
        @Default("false") Boolean enabled,
    @JsonPropertyDescription("Name of a Secret whose key password is root's password. Without it: the operator makes one, CLUSTER-root.")
        @Size(max = 253) String rootCredentialsSecretRef) {
  public AuthSpec {
    enabled = enabled != null && enabled;
  }
}
