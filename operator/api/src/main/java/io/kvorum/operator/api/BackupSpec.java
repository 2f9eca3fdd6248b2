package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.time.Duration;

/** Where backups go and how they are cut. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record BackupSpec(
    @JsonPropertyDescription("Where all backups go that name no place of their own.")
        Destination destination,
    @JsonPropertyDescription("Deltas between full backups: what was written since the backup before.")
        Delta delta,
    @JsonPropertyDescription(
        "Name of a Secret whose key named key has 32 bytes: raw, in base64 or as 64 hexadecimal digits. Keep a copy: without it no backup can be read. "
            + "Without this field: not encrypted.")
        @Size(max = 253) String encryptionKeySecretRef,
    @JsonPropertyDescription("Bytes that a backup reads from its member in a second at most, for example 20Mi. Without it: as fast as it can.")
        Quantity bytesPerSecond,
    @JsonPropertyDescription(
        "Resources of the Jobs that take and delete backups. Without them: 100m and 256Mi, 768Mi at most, and the members' limit of processors. A verification has "
            + "what a member has.")
        ResourceRequirements resources,
    @JsonPropertyDescription("Name of the ServiceAccount that the Jobs run as, for example one that the cloud lets into the bucket. Without it: default.")
        @Size(max = 253) String serviceAccountName,
    @JsonPropertyDescription(
        "Where KvorumBackups of this cluster may go: Any (to wherever they say) or Own (to destination alone, encrypted as it is here). Own keeps people who "
            + "may create a KvorumBackup from taking the data elsewhere.")
        @Default("Any") AllowedDestinations allowedDestinations,
    @JsonPropertyDescription(
        "Whether this cluster may write to, and prune, a repository that holds another cluster's backups. Without it such a backup fails with "
            + "ForeignRepository, unless this cluster was restored from that repository.")
        @Default("false") Boolean allowSharedRepository) {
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
  @ValidationRule(
      value = "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.pvc) ? 1 : 0) == 1", message = "a destination is exactly one of s3, gcs and pvc")
  public record Destination(
      @JsonPropertyDescription("A bucket of Amazon S3 or of a store that speaks its API.")
          S3 s3,
      @JsonPropertyDescription("A bucket of Google Cloud Storage.")
          Gcs gcs,
      @JsonPropertyDescription("A folder of a volume.")
          Pvc pvc) {}

  /** A bucket of an S3-compatible store. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record S3(
      @JsonPropertyDescription("Name of the bucket, which must exist.")
          @Required @Size(min = 1, max = 253) @Pattern(Api.BUCKET) String bucket,
      @JsonPropertyDescription("Path within the bucket, for example shop/demo. Two clusters need two.")
          @Size(max = 512) @Pattern(Api.PREFIX) String prefix,
      @JsonPropertyDescription("Address of the store, for example https://s3.example:9000. Without it: Amazon's.")
          @Size(max = 512) @Pattern("^(https?://[!-~]+)?$") String endpoint,
      @JsonPropertyDescription("Region of the bucket, for example eu-central-1.")
          @Size(max = 64) String region,
      @JsonPropertyDescription("The bucket is part of the path and not of the host name. Most stores of one's own need it.")
          @Default("false") Boolean pathStyle,
      @JsonPropertyDescription(
          "Name of a Secret whose ca.crt the endpoint's certificate is checked with. Without it: the authorities that every system trusts.")
          @Size(max = 253) String caSecretRef,
      @JsonPropertyDescription("Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, if need be, AWS_SESSION_TOKEN.")
          @Size(max = 253) String credentialsSecretRef) {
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
  public record Gcs(
      @JsonPropertyDescription("Name of the bucket, which must exist.")
          @Required @Size(min = 1, max = 253) @Pattern(Api.BUCKET) String bucket,
      @JsonPropertyDescription("Path within the bucket, for example shop/demo. Two clusters need two.")
          @Size(max = 512) @Pattern(Api.PREFIX) String prefix,
      @JsonPropertyDescription("Name of a Secret with an HMAC key as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
          @Size(max = 253) String credentialsSecretRef) {
    public Gcs {
      prefix = Api.orEmpty(prefix);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A folder of a volume. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Pvc(
      @JsonPropertyDescription("Name of a PersistentVolumeClaim of this namespace, which every node that runs backups must be able to mount.")
          @Required @Size(min = 1, max = 253) String claimName,
      @JsonPropertyDescription("Folder within the volume, for example shop/demo. Two clusters need two.")
          @Size(max = 512) @Pattern(Api.LINE) String path) {
    public Pvc {
      path = Api.orEmpty(path);
    }
  }

  /** What is taken by itself between full backups. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Delta(
      @JsonPropertyDescription("Whether deltas are taken by themselves. It needs a destination.")
          @Default("false") Boolean enabled,
      @JsonPropertyDescription("From the end of one backup to the next delta. What was written since the last one is what can be lost.")
          @Default("5m") @Size(max = 32) @Pattern(Api.DURATION) String interval,
      @JsonPropertyDescription("Bytes that the deltas behind one full backup may have together; then a new full one is taken. Without it: 1Gi.")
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
