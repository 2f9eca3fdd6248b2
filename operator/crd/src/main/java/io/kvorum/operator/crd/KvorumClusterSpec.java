package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.model.annotation.SpecReplicas;
import java.util.List;
import java.util.Map;

/**
 * What a user asks for. Absent fields get their defaults here as well as in the API server, so that
 * a file read on a laptop means the same.
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value =
        "!(has(self.auth) && self.auth.enabled) || (has(self.tls) && self.tls.client.mode !="
            + " 'Disabled')",
    message = "auth requires TLS for clients")
@ValidationRule(
    value =
        "has(self.tls) == has(oldSelf.tls) && (!has(self.tls) || (self.tls.peer.mode == 'Disabled')"
            + " == (oldSelf.tls.peer.mode == 'Disabled'))",
    message = "TLS between peers cannot be enabled or disabled after the cluster is created")
@ValidationRule(
    value =
        "!has(self.tls) || !has(oldSelf.tls) || (self.tls.client.mode == 'Disabled') =="
            + " (oldSelf.tls.client.mode == 'Disabled')",
    message =
        "TLS for clients cannot be enabled or disabled after the cluster is created, because every"
            + " client would be locked out; move the data to a standby instead")
@ValidationRule(
    value =
        "!((has(self.backup) && has(self.backup.delta) && self.backup.delta.enabled) ||"
            + " (has(self.deletion) && self.deletion.finalBackup)) || (has(self.backup) &&"
            + " has(self.backup.destination))",
    message = "delta backups and a final backup require backup.destination")
@ValidationRule(value = PrefixQuota.DISTINCT, message = "each prefix may have only one quota")
public record KvorumClusterSpec(
    @JsonPropertyDescription(
            "The number of voting members: 1, 3, 5 or 7. Three members tolerate one failure, and"
                + " five tolerate two. It can be changed at any time.")
        @Default("3")
        @SpecReplicas
        @ValidationRule(value = "self in [1, 3, 5, 7]", message = "replicas must be 1, 3, 5 or 7")
        Integer replicas,
    @JsonPropertyDescription(
            "The Kvorum version that the members run, which is also the tag of their image, for"
                + " example 0.9.0. It must be 0.8.0 or later. A change causes a rolling update."
                + " Raise it by one minor version at a time. A hibernated cluster of a version"
                + " before 0.8.0 can skip versions. The condition"
                + " RollbackPossible says to which version the cluster can return.")
        @Required
        @Size(max = 64)
        @Pattern("^[0-9]{1,4}\\.[0-9]{1,4}\\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$")
        String version,
    @JsonPropertyDescription(
            "The members' image. Default: the image and the pull Secrets that the operator was"
                + " installed with.")
        ImageSpec image,
    @JsonPropertyDescription(
            "Pauses reconciliation. The operator still reports the status, but it changes, repairs"
                + " and restarts nothing. The members keep serving.")
        @Default("false")
        Boolean paused,
    @JsonPropertyDescription(
            "Stops all pods and keeps all PVCs. Set it back to false to start the cluster again"
                + " with its data.")
        @Default("false")
        Boolean hibernated,
    @JsonPropertyDescription("The members' PVCs.") @Required StorageSpec storage,
    @JsonPropertyDescription(
            "Server options that have no field of their own, by their command-line names without"
                + " the leading dashes, for example {log-level: debug, snapshot-count: \"5000\"}."
                + " Options that the operator sets itself are rejected.")
        @Size(max = 64)
        Map<String, @Size(max = 1024) String> config,
    @JsonPropertyDescription(
            "The maximum size of the database, in bytes or as a quantity such as 8Gi, and at least"
                + " 64Mi. When it is reached, writes are rejected until space is freed. Default:"
                + " 2147483648 (2 GiB).")
        @Min(67108864)
        @JsonDeserialize(using = ByteCountReader.class)
        Long quotaBytes,
    @JsonPropertyDescription(
            "Limits on the keys below prefixes. A write over a quota is rejected, and writes to"
                + " other prefixes continue. The operator removes only the quotas that it has set.")
        @Size(max = 64)
        List<PrefixQuota> quotas,
    @JsonPropertyDescription(
            "Automatic compaction of old revisions by the members. Default: disabled.")
        AutoCompactionSpec autoCompaction,
    @JsonPropertyDescription(
            "How often the leader sends heartbeats, for example 100ms. It should be close to the"
                + " round-trip time between members. Default: the server's default.")
        @Size(max = 32)
        @Pattern(Api.SHORT_DURATION)
        String heartbeatInterval,
    @JsonPropertyDescription(
            "How long members wait for the leader before they elect a new one, for example 1s. It"
                + " is usually ten times heartbeatInterval. Default: the server's default.")
        @Size(max = 32)
        @Pattern(Api.SHORT_DURATION)
        String electionTimeout,
    @JsonPropertyDescription(
            "CPU and memory of each member's container. The JVM uses half of a memory limit for its"
                + " heap. Default: requests of 100m and 384Mi, and no limits.")
        ResourceRequirements resources,
    @JsonPropertyDescription("JVM options for the members, for example [-XX:MaxRAMPercentage=40].")
        @Size(max = 32)
        List<@Size(max = 256) String> jvmOptions,
    @JsonPropertyDescription("Additional settings for the members' pods.") PodTemplate podTemplate,
    @JsonPropertyDescription("How the members are spread over nodes and zones.") SpreadSpec spread,
    @JsonPropertyDescription(
            "Labels and annotations of backup Jobs, their pods and inspection pods, for example to"
                + " keep them out of a service mesh. They override those of podTemplate.")
        JobTemplate jobTemplate,
    @JsonPropertyDescription("The Services that clients connect to.") ServicesSpec services,
    @JsonPropertyDescription("A NetworkPolicy for the members' pods. Default: none is created.")
        NetworkPolicySpec networkPolicy,
    @JsonPropertyDescription(
            "TLS and mTLS. Default: all connections use TLS, with certificates that the operator"
                + " issues and renews.")
        @Default(TlsSpec.DEFAULT)
        TlsSpec tls,
    @JsonPropertyDescription(
            "Authentication and RBAC. Default: anyone who can connect may read and write all keys.")
        AuthSpec auth,
    @JsonPropertyDescription("The placement of the leader.") LeaderSpec leader,
    @JsonPropertyDescription("How rolling updates are performed.") UpdateSpec update,
    @JsonPropertyDescription("The automatic repair of unhealthy members.") HealingSpec healing,
    @JsonPropertyDescription(
            "Scheduled compaction and defragmentation, and what happens when the database is full.")
        MaintenanceSpec maintenance,
    @JsonPropertyDescription(
            "The backup destination and continuous incremental backups. For scheduled full backups,"
                + " create a KvorumBackupSchedule.")
        BackupSpec backup,
    @JsonPropertyDescription(
            "The data that a new cluster starts with. Once the cluster has started, it can be"
                + " added, changed and removed without effect. Default: the cluster adopts the PVCs"
                + " of an earlier cluster of this name, or starts empty if there are none.")
        BootstrapSpec bootstrap,
    @JsonPropertyDescription(
            "Makes a new cluster a read-only copy of another etcd or Kvorum cluster, until a"
                + " KvorumOperation promotes it. A cluster that has its own data, or that was"
                + " promoted, follows only after a follow operation.")
        StandbySpec standby,
    @JsonPropertyDescription(
            "Deletion protection, and the final backup of a deleted or hibernated cluster.")
        DeletionSpec deletion,
    @JsonPropertyDescription(
            "Resources for the Prometheus Operator. They are created only if its CRDs are"
                + " installed.")
        MonitoringSpec monitoring,
    @JsonPropertyDescription(
            "Which pods may get an agent for this cluster as a sidecar, through the label"
                + " kvorum.io/inject. Default: the pods in the cluster's own namespace.")
        InjectionSpec injection,
    @JsonPropertyDescription(
            "This field is ignored. The operator always writes all status fields and conditions.")
        Boolean extendedStatus) {

  /** Quota that the server uses when none is given, in bytes. */
  public static final long DEFAULT_QUOTA = 2L << 30;

  public KvorumClusterSpec {
    replicas = replicas == null ? 3 : replicas;
    version = Api.orEmpty(version);
    image = image == null ? ImageSpec.DEFAULTS : image;
    paused = paused != null && paused;
    hibernated = hibernated != null && hibernated;
    config = config == null ? Map.of() : Map.copyOf(config);
    quotas = quotas == null ? List.of() : List.copyOf(quotas);
    jvmOptions = jvmOptions == null ? List.of() : List.copyOf(jvmOptions);
    podTemplate = podTemplate == null ? PodTemplate.NONE : podTemplate;
    jobTemplate = jobTemplate == null ? JobTemplate.NONE : jobTemplate;
    services = services == null ? ServicesSpec.DEFAULTS : services;
    tls = tls == null ? TlsSpec.DEFAULTS : tls;
    update = update == null ? UpdateSpec.DEFAULTS : update;
    healing = healing == null ? HealingSpec.DEFAULTS : healing;
    maintenance = maintenance == null ? MaintenanceSpec.DEFAULTS : maintenance;
    monitoring = monitoring == null ? MonitoringSpec.NONE : monitoring;
    injection = injection == null ? InjectionSpec.DEFAULTS : injection;
  }

  /** Quota of the database in bytes. */
  public long effectiveQuota() {
    return quotaBytes == null ? DEFAULT_QUOTA : quotaBytes;
  }

  /** Authentication is wanted. */
  public boolean wantsAuth() {
    return auth != null && auth.enabled();
  }

  /** Zones where the leader should be, best first; empty for no wish. */
  public List<String> preferredZones() {
    return leader == null ? List.of() : leader.preferredZones();
  }

  /** Deletion protection is on. */
  public boolean protectedFromDeletion() {
    return deletion != null && deletion.protect();
  }

  /** A backup is wanted before everything is deleted. */
  public boolean wantsFinalBackup() {
    return deletion != null && deletion.finalBackup();
  }
}
