package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import java.math.RoundingMode;

/** Limits on the keys that begin with a prefix. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "has(self.maxBytes) || has(self.maxKeys)",
    message = "a quota must have maxBytes, maxKeys or both")
@JsonIgnoreProperties(ignoreUnknown = true)
public record PrefixQuota(
    @JsonPropertyDescription(
            "The key prefix, for example shop/web/. The empty string matches all keys.")
        @Required
        @Size(max = 256)
        @Pattern(Api.LINE)
        String prefix,
    @JsonPropertyDescription(
            "The maximum size of the current keys and values below the prefix, for example 100Mi."
                + " Default: unlimited.")
        Quantity maxBytes,
    @JsonPropertyDescription("The maximum number of keys below the prefix. Default: unlimited.")
        @Min(1)
        Long maxKeys) {

  /** CEL: no prefix is listed twice. */
  public static final String DISTINCT =
      "!has(self.quotas) || self.quotas.all(a, self.quotas.exists_one(b, b.prefix == a.prefix))";

  public PrefixQuota {
    prefix = Api.orEmpty(prefix);
  }

  /** Returns maxBytes as a number: 0 if it is absent, and -1 if it is not a positive size. */
  public long byteLimit() {
    if (maxBytes == null) {
      return 0;
    }
    try {
      long bytes = maxBytes.getNumericalAmount().setScale(0, RoundingMode.DOWN).longValueExact();
      return bytes > 0 ? bytes : -1;
    } catch (IllegalArgumentException | ArithmeticException malformed) {
      return -1;
    }
  }
}
