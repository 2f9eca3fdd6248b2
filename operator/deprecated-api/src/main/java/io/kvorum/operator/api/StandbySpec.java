package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;

/** The etcd or Kvorum cluster that a standby follows, and how its members connect to it. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "self.endpoints.all(url, url.matches('" + StandbySpec.ENDPOINT + "'))",
    message = "each endpoint must be http://HOST:PORT or https://HOST:PORT")
@JsonIgnoreProperties(ignoreUnknown = true)
public record StandbySpec(
    @JsonPropertyDescription(
            "Client URLs of the source, for example [https://etcd.example:2379]. A change restarts"
                + " no member.")
        @Required
        @Size(min = 1, max = 16)
        List<@Size(max = 300) String> endpoints,
    @JsonPropertyDescription(
            "Name of a Secret with the CA certificate of the source, under the key ca.crt. Default:"
                + " the system's trusted CAs.")
        @Size(max = 253)
        String caSecretRef,
    @JsonPropertyDescription(
            "Name of a Secret with a client certificate for the source, under the keys tls.crt and"
                + " tls.key.")
        @Size(max = 253)
        String certificateSecretRef,
    @JsonPropertyDescription(
            "A user of the source that has the root role. It is used only with passwordSecretRef.")
        @Default("root")
        @Size(min = 1, max = 253)
        @Pattern(Api.LINE)
        String username,
    @JsonPropertyDescription(
            "Name of a Secret with that user's password, under the key password. The operator also"
                + " logs in to the standby with it, because a standby has the source's users.")
        @Size(max = 253)
        String passwordSecretRef,
    @JsonPropertyDescription("With a greater lag than this, the condition StandbyInSync is false.")
        @Default("30")
        @Min(1)
        Integer maxLagSeconds) {
  /** The form of an endpoint, for Java and for CEL. */
  public static final String ENDPOINT = "^https?://[^/@, ]+:[0-9]{1,5}$";

  /** The default of {@link #maxLagSeconds}. */
  public static final int MAX_LAG_SECONDS = 30;

  public StandbySpec {
    endpoints = endpoints == null ? List.of() : List.copyOf(endpoints);
    caSecretRef = Api.orEmpty(caSecretRef);
    certificateSecretRef = Api.orEmpty(certificateSecretRef);
    username = username == null || username.isEmpty() ? "root" : username;
    passwordSecretRef = Api.orEmpty(passwordSecretRef);
    maxLagSeconds = maxLagSeconds == null ? MAX_LAG_SECONDS : maxLagSeconds;
  }
}
