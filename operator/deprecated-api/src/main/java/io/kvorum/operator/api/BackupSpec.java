package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.time.Duration;

/** Where backups go and how they are cut. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record BackupSpec(
    Destination destination,
    Delta delta,
    String encryptionKeySecretRef,
    Quantity bytesPerSecond,
    ResourceRequirements resources,
    String serviceAccountName,
    AllowedDestinations allowedDestinations,
    Boolean allowSharedRepository) {
  public BackupSpec {
    allowSharedRepository = allowSharedRepository != null && allowSharedRepository;
    allowedDestinations = allowedDestinations == null ? AllowedDestinations.ANY : allowedDestinations;
    serviceAccountName = Api.orEmpty(serviceAccountName);
    encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
  }

  /** Which places backups of this cluster may name. */
  public enum AllowedDestinations {
    @JsonProperty("Any")
    ANY,
    /** The cluster's own. */
    @JsonProperty("Own")
    OWN
  }

  /** Deltas are taken by themselves. */
  public boolean continuous() {
    return delta != null && delta.enabled();
  }

  /** {@link #bytesPerSecond} as a number; 0 for no bound. */
  public long throttle() {
    return bytesPerSecond == null ? 0 : bytesPerSecond.getNumericalAmount().longValue();
  }

  /** Exactly one place. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Destination(
      S3 s3,
      Gcs gcs,
      Pvc pvc) {}

  /** A bucket of an S3-compatible store. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record S3(
      String bucket,
      String prefix,
      String endpoint,
      String region,
      Boolean pathStyle,
      String caSecretRef,
      String credentialsSecretRef) {
    public S3 {
      prefix = Api.orEmpty(prefix);
      endpoint = Api.orEmpty(endpoint);
      region = Api.orEmpty(region);
      pathStyle = pathStyle != null && pathStyle;
      caSecretRef = Api.orEmpty(caSecretRef);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A bucket of Google's store, through its S3 interface. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Gcs(
      String bucket,
      String prefix,
      String credentialsSecretRef) {
    public Gcs {
      prefix = Api.orEmpty(prefix);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A folder of a volume. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Pvc(
      String claimName,
      String path) {
    public Pvc {
      path = Api.orEmpty(path);
    }
  }

  /** What is taken by itself between full backups. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Delta(
      Boolean enabled,
      String interval,
      Quantity maxBytes) {
    private static final long DEFAULT_BYTES = 1L << 30;

    public Delta {
      enabled = enabled != null && enabled;
      interval = interval == null ? "5m" : interval;
    }

    /** {@link #interval} as a duration. */
    public Duration every() {
      return Api.duration(interval);
    }

    /** {@link #maxBytes} as a number. */
    public long bytes() {
      return maxBytes == null ? DEFAULT_BYTES : maxBytes.getNumericalAmount().longValue();
    }
  }
}
