package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import java.util.Optional;

/** The state of a user. The operator can rebuild all of it from the Secret and the store. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumUserStatus(
    @JsonPropertyDescription("The generation of the spec that this status describes.")
        Long observedGeneration,
    @JsonPropertyDescription("Name of the Secret with the credentials.") @Size(max = Api.NAME)
        String secretName,
    @JsonPropertyDescription("The user whose credentials are in the Secret.") @Size(max = 64)
        String username,
    @JsonPropertyDescription("When these credentials were issued.") @Size(max = 64)
        String issueTime,
    @JsonPropertyDescription("When the schedule rotates the credentials next.") @Size(max = 64)
        String nextRotationTime,
    @JsonPropertyDescription(
            "The last value of the annotation kvorum.io/rotate that the operator acted on.")
        @Size(max = Api.NAME)
        String rotationRequest,
    @JsonPropertyDescription("Users from before a rotation that still work, oldest first.")
        @Size(max = 8)
        List<String> previousUsernames,
    @JsonPropertyDescription(
            "Ready shows whether the credentials work. Rotated shows whether old credentials are"
                + " still valid, and why.")
        @Size(max = 8)
        List<Condition> conditions) {
  /** The status of a user that the operator has not seen yet. */
  public static final KvorumUserStatus EMPTY =
      new KvorumUserStatus(null, null, null, null, null, null, null, null);

  public KvorumUserStatus {
    secretName = Api.orEmpty(secretName);
    username = Api.orEmpty(username);
    issueTime = Api.orEmpty(issueTime);
    nextRotationTime = Api.orEmpty(nextRotationTime);
    rotationRequest = Api.orEmpty(rotationRequest);
    previousUsernames = previousUsernames == null ? List.of() : List.copyOf(previousUsernames);
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
  }

  /** The condition of this type. */
  public Optional<Condition> condition(String type) {
    return conditions.stream().filter(condition -> condition.type().equals(type)).findFirst();
  }
}
