package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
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
    @JsonPropertyDescription("Where backups are stored, unless a backup has its own destination.")
        Destination destination,
    @JsonPropertyDescription(
            "Continuous incremental backups (deltas). A delta contains the writes since the"
                + " previous backup.")
        Delta delta,
    @JsonPropertyDescription(
            "Name of a Secret that has a 32-byte encryption key under the key named key: raw, in"
                + " base64 or as 64 hexadecimal digits. Keep a copy, because no backup can be read"
                + " without the key. Default: backups are not encrypted.")
        @Size(max = 253)
        String encryptionKeySecretRef,
    @JsonPropertyDescription(
            "Maximum rate at which a backup reads from its member, in bytes per second, for example"
                + " 20Mi. Default: unlimited.")
        Quantity bytesPerSecond,
    @JsonPropertyDescription(
            "CPU and memory of the Jobs that take and delete backups. A verification Job gets the"
                + " resources of a member. Default: requests of 100m and 256Mi, a memory limit of"
                + " 768Mi, and the members' CPU limit.")
        ResourceRequirements resources,
    @JsonPropertyDescription(
            "Name of the ServiceAccount of the backup Jobs, for example one with a cloud identity"
                + " for the bucket. Default: the ServiceAccount named default.")
        @Size(max = 253)
        String serviceAccountName,
    @JsonPropertyDescription(
            "Which destinations the cluster's KvorumBackups may use. Any allows every destination."
                + " Own allows only the destination and encryption key set here, so that someone"
                + " who may create a KvorumBackup cannot copy the data elsewhere.")
        @Default("Any")
        AllowedDestinations allowedDestinations,
    @JsonPropertyDescription(
            "Whether this cluster may write to and prune a repository that has another cluster's"
                + " backups. If false, such a backup fails with ForeignRepository, unless this"
                + " cluster was restored from that repository.")
        @Default("false")
        Boolean allowSharedRepository,
    @JsonPropertyDescription(
            "Compresses backups with zstd. The repository then stays compressed. Default: false.")
        Boolean compress,
    @JsonPropertyDescription(
            "The StorageClass of a temporary PVC into which a verification restores the backup."
                + " Default: it uses the node's ephemeral storage.")
        @Size(max = Api.NAME)
        @Pattern("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$")
        String scratchStorageClassName) {
  public BackupSpec {
    scratchStorageClassName = Api.orEmpty(scratchStorageClassName);
    allowSharedRepository = allowSharedRepository != null && allowSharedRepository;
    allowedDestinations =
        allowedDestinations == null ? AllowedDestinations.ANY : allowedDestinations;
    serviceAccountName = Api.orEmpty(serviceAccountName);
    encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
  }

  /** Which places backups of this cluster may name. */
  public enum AllowedDestinations implements Api.Word {
    ANY,
    /** The cluster's own. */
    OWN
  }

  /** The field stays absent unless the user sets it, because older libraries cannot read it. */
  public boolean wantsCompression() {
    return Boolean.TRUE.equals(compress);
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
      value =
          "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) +"
              + " (has(self.pvc) ? 1 : 0) == 1",
      message = "a destination must have exactly one of s3, gcs, azure and pvc")
  public record Destination(
      @JsonPropertyDescription("A bucket in Amazon S3 or in S3-compatible storage.") S3 s3,
      @JsonPropertyDescription("A bucket in Google Cloud Storage.") Gcs gcs,
      @JsonPropertyDescription("A container in Azure Blob Storage.") Azure azure,
      @JsonPropertyDescription("A directory on a PVC.") Pvc pvc) {
    /** The URL of the object storage; empty for the provider's own, and for a PVC. */
    public String endpoint() {
      return s3 != null
          ? s3.endpoint()
          : gcs != null ? gcs.endpoint() : azure != null ? azure.endpoint() : "";
    }

    /** The Secret with static credentials; empty for a workload identity, and for a PVC. */
    public String credentialsSecretRef() {
      return s3 != null
          ? s3.credentialsSecretRef()
          : gcs != null
              ? gcs.credentialsSecretRef()
              : azure != null ? azure.credentialsSecretRef() : "";
    }

    /** The Secret with the endpoint's CA, or the empty string. */
    public String caSecretRef() {
      return s3 != null ? s3.caSecretRef() : azure != null ? azure.caSecretRef() : "";
    }
  }

  /** A bucket of an S3-compatible store. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value =
          "!has(self.kmsKeyID) || !has(self.serverSideEncryption) || self.serverSideEncryption !="
              + " 'AES256'",
      message = "serverSideEncryption AES256 uses no kmsKeyID")
  public record S3(
      @JsonPropertyDescription("Name of the bucket, which must exist.")
          @Required
          @Size(min = 1, max = 253)
          @Pattern(Api.BUCKET)
          String bucket,
      @JsonPropertyDescription(
              "Path within the bucket, for example shop/demo. Each cluster needs its own.")
          @Size(max = 512)
          @Pattern(Api.PREFIX)
          String prefix,
      @JsonPropertyDescription(
              "URL of the S3 endpoint, for example https://s3.example:9000. Default: Amazon S3.")
          @Size(max = 512)
          @Pattern("^(https?://[!-~]+)?$")
          String endpoint,
      @JsonPropertyDescription("Region of the bucket, for example eu-central-1.") @Size(max = 64)
          String region,
      @JsonPropertyDescription(
              "Whether the bucket name is part of the URL's path instead of its host name. Most"
                  + " self-hosted storage needs this.")
          @Default("false")
          Boolean pathStyle,
      @JsonPropertyDescription(
              "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt."
                  + " Default: the system's trusted CAs.")
          @Size(max = 253)
          String caSecretRef,
      @JsonPropertyDescription(
              "Name of a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally,"
                  + " AWS_SESSION_TOKEN. Default: the IAM role of backup.serviceAccountName.")
          @Size(max = 253)
          String credentialsSecretRef,
      @JsonPropertyDescription(
              "The encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse."
                  + " Default: aws:kms if kmsKeyID is set, or else the"
                  + " bucket's default.")
          @Size(max = 16)
          @Pattern("^(AES256|aws:kms|aws:kms:dsse)?$")
          String serverSideEncryption,
      @JsonPropertyDescription("ID or ARN of the KMS key for server-side encryption.")
          @Size(max = 2048)
          @Pattern(Api.LINE)
          String kmsKeyID) {
    public S3 {
      serverSideEncryption = Api.orEmpty(serverSideEncryption);
      kmsKeyID = Api.orEmpty(kmsKeyID);
      prefix = Api.orEmpty(prefix);
      endpoint = Api.orEmpty(endpoint);
      region = Api.orEmpty(region);
      pathStyle = pathStyle != null && pathStyle;
      caSecretRef = Api.orEmpty(caSecretRef);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A bucket of Google Cloud Storage. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Gcs(
      @JsonPropertyDescription("Name of the bucket, which must exist.")
          @Required
          @Size(min = 1, max = 253)
          @Pattern(Api.BUCKET)
          String bucket,
      @JsonPropertyDescription(
              "Path within the bucket, for example shop/demo. Each cluster needs its own.")
          @Size(max = 512)
          @Pattern(Api.PREFIX)
          String prefix,
      @JsonPropertyDescription(
              "URL of a private or regional endpoint. Default: https://storage.googleapis.com.")
          @Size(max = 512)
          @Pattern("^(https?://[!-~]+)?$")
          String endpoint,
      @JsonPropertyDescription(
              "Name of a Secret with an HMAC key, stored as AWS_ACCESS_KEY_ID and"
                  + " AWS_SECRET_ACCESS_KEY. Default: the workload identity of"
                  + " backup.serviceAccountName.")
          @Size(max = 253)
          String credentialsSecretRef) {
    public Gcs {
      endpoint = Api.orEmpty(endpoint);
      prefix = Api.orEmpty(prefix);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A container of Azure Blob Storage. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Azure(
      @JsonPropertyDescription("Name of the storage account.")
          @Required
          @Size(max = 24)
          @Pattern("^[a-z0-9]{3,24}$")
          String account,
      @JsonPropertyDescription("Name of the container, which must exist.")
          @Required
          @Size(min = 3, max = 63)
          @Pattern("^[a-z0-9]+(-[a-z0-9]+)*$")
          String container,
      @JsonPropertyDescription(
              "Path within the container, for example shop/demo. Each cluster needs its own.")
          @Size(max = 512)
          @Pattern(Api.PREFIX)
          String prefix,
      @JsonPropertyDescription(
              "URL of the account's Blob service. Default: https://ACCOUNT.blob.core.windows.net.")
          @Size(max = 512)
          @Pattern("^(https?://[!-~]+)?$")
          String endpoint,
      @JsonPropertyDescription(
              "Name of a Secret with the CA certificate of the endpoint, under the key ca.crt."
                  + " Default: the system's trusted CAs.")
          @Size(max = 253)
          String caSecretRef,
      @JsonPropertyDescription(
              "Name of a Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. Default: the"
                  + " workload identity of backup.serviceAccountName.")
          @Size(max = 253)
          String credentialsSecretRef) {
    public Azure {
      prefix = Api.orEmpty(prefix);
      endpoint = Api.orEmpty(endpoint);
      caSecretRef = Api.orEmpty(caSecretRef);
      credentialsSecretRef = Api.orEmpty(credentialsSecretRef);
    }
  }

  /** A folder of a volume. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Pvc(
      @JsonPropertyDescription(
              "Name of a PVC in this namespace. Every node that runs backup Jobs must be able to"
                  + " mount it.")
          @Required
          @Size(min = 1, max = 253)
          String claimName,
      @JsonPropertyDescription(
              "Directory within the volume, for example shop/demo. Each cluster needs its own.")
          @Size(max = 512)
          @Pattern(Api.LINE)
          String path) {
    public Pvc {
      path = Api.orEmpty(path);
    }
  }

  /** What is taken by itself between full backups. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Delta(
      @JsonPropertyDescription(
              "Whether the operator takes deltas automatically. It requires a destination.")
          @Default("false")
          Boolean enabled,
      @JsonPropertyDescription(
              "Time from the end of one backup to the start of the next delta. It determines how"
                  + " much data you can lose (the RPO).")
          @Default("5m")
          @Size(max = 32)
          @Pattern(Api.DURATION)
          String interval,
      @JsonPropertyDescription(
              "Maximum total size of the deltas after one full backup. When it is reached, the"
                  + " operator takes a new full backup. Default: 1Gi.")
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
