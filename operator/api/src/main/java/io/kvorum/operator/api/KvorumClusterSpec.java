package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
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

/** What a user asks for. Absent fields get their defaults here as well as in the API server, so that a file read on a laptop means the same. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "has(self.bootstrap) == has(oldSelf.bootstrap) && (!has(self.bootstrap) || self.bootstrap == oldSelf.bootstrap)",
    message = "bootstrap is read once and cannot be changed")
@ValidationRule(
    value = "!(has(self.auth) && self.auth.enabled) || (has(self.tls) && self.tls.client.mode != 'Disabled')",
    message = "auth needs TLS for clients")
@ValidationRule(
    value = "has(self.tls) == has(oldSelf.tls) && (!has(self.tls) || (self.tls.peer.mode == 'Disabled') == (oldSelf.tls.peer.mode == 'Disabled'))",
    message = "TLS between peers cannot be switched on or off later")
@ValidationRule(
    value = "!((has(self.backup) && has(self.backup.delta) && self.backup.delta.enabled) || (has(self.deletion) && self.deletion.finalBackup))"
        + " || (has(self.backup) && has(self.backup.destination))",
    message = "delta backups and a final backup need backup.destination")
public record KvorumClusterSpec(
    @JsonPropertyDescription(
        "How many voting members the cluster has: 1, 3, 5 or 7. Three go on without one of them, five without two. It can be changed at any time.")
        @Default("3") @SpecReplicas @ValidationRule(value = "self in [1, 3, 5, 7]", message = "replicas is 1, 3, 5 or 7") Integer replicas,
    @JsonPropertyDescription(
        "Version of Kvorum that the members run, which is the tag of their image, for example 0.1.0. Raise it by one minor version at a time; members "
            + "are then restarted one after the other. Going back works within a minor version only.")
        @Required @Size(max = 64) @Pattern("^[0-9]{1,4}\\.[0-9]{1,4}\\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$") String version,
    @JsonPropertyDescription("Where the members' image comes from. Without it: the image and the pull secrets that the operator was installed with.")
        ImageSpec image,
    @JsonPropertyDescription("The operator only watches and reports: it changes, heals and restarts nothing. The members serve on.")
        @Default("false") Boolean paused,
    @JsonPropertyDescription("All pods are stopped and all volumes kept. Set it back to false to start the cluster again with its data.")
        @Default("false") Boolean hibernated,
    @JsonPropertyDescription("The members' volumes.")
        @Required StorageSpec storage,
    @JsonPropertyDescription(
        "Options of the server that have no field here, by their names on the command line without dashes, for example {log-level: debug, "
            + "snapshot-count: \"5000\"}. Those that the operator sets itself are refused.")
        @Size(max = 64) Map<String, @Size(max = 1024) String> config,
    @JsonPropertyDescription(
        "Largest size of the database in bytes, at least 64 MiB. When it is reached, nothing more can be written until space is made. Without it: "
            + "2147483648 (2 GiB).")
        @Min(67108864) Long quotaBytes,
    @JsonPropertyDescription("How the server itself throws old revisions of keys away. Without it: it does not.")
        AutoCompactionSpec autoCompaction,
    @JsonPropertyDescription(
        "How often the leader tells the others that it is there, for example 100ms. About the round-trip time between members. Without it: the server's "
            + "default.")
        @Size(max = 32) @Pattern(Api.DURATION) String heartbeatInterval,
    @JsonPropertyDescription(
        "After how long without a leader the members elect another, for example 1s. Ten times the heartbeat is usual. Without it: the server's default.")
        @Size(max = 32) @Pattern(Api.DURATION) String electionTimeout,
    @JsonPropertyDescription(
        "Processors and memory of each member, as of a container. Without it: requests of 100m and 384Mi and no limits. Java uses half of a memory limit "
            + "as its heap.")
        ResourceRequirements resources,
    @JsonPropertyDescription("Options of the members' Java runtime, for example [-XX:MaxRAMPercentage=40].")
        @Size(max = 32) List<@Size(max = 256) String> jvmOptions,
    @JsonPropertyDescription("What the members' pods have besides what the operator gives them.")
        PodTemplate podTemplate,
    @JsonPropertyDescription(
        "Labels and annotations of backup Jobs, their pods and inspection pods, for example to keep them out of a service mesh. They override those of "
            + "podTemplate.")
        JobTemplate jobTemplate,
    @JsonPropertyDescription("The Services that clients connect to.")
        ServicesSpec services,
    @JsonPropertyDescription("A NetworkPolicy for the members' pods. Without it: none is created.")
        NetworkPolicySpec networkPolicy,
    @JsonPropertyDescription("Encryption. Without it: everything is encrypted, with certificates that the operator issues and renews.")
        @Default(TlsSpec.DEFAULT) TlsSpec tls,
    @JsonPropertyDescription("Users and roles. Without it: whoever reaches the cluster may read and write everything.")
        AuthSpec auth,
    @JsonPropertyDescription("Where the leader should be.")
        LeaderSpec leader,
    @JsonPropertyDescription("How changes reach running members.")
        UpdateSpec update,
    @JsonPropertyDescription("What happens to a member that is not well.")
        HealingSpec healing,
    @JsonPropertyDescription("Scheduled work on the database, and what happens when it is full.")
        MaintenanceSpec maintenance,
    @JsonPropertyDescription("Where backups go, and deltas that are taken by themselves. Full backups on a schedule are a KvorumBackupSchedule.")
        BackupSpec backup,
    @JsonPropertyDescription("What a new cluster begins with. Without it, the cluster adopts the PVCs of an earlier cluster of this name, or starts empty if there are none. It is read once and cannot be changed.")
        BootstrapSpec bootstrap,
    @JsonPropertyDescription("What happens before a deleted or hibernated cluster stops.")
        DeletionSpec deletion,
    @JsonPropertyDescription("Objects for the Prometheus operator; without its kinds in the Kubernetes cluster nothing is made.")
        MonitoringSpec monitoring,
    @JsonPropertyDescription("Which pods may have an agent of this cluster, by the label kvorum.io/inject. Without it: those of the cluster's own namespace.")
        InjectionSpec injection) {

  /** Quota that the server uses when none is given, in bytes. */
  public static final long DEFAULT_QUOTA = 2L << 30;

  public KvorumClusterSpec {
    replicas = replicas == null ? 3 : replicas;
    version = Api.orEmpty(version);
    image = image == null ? ImageSpec.DEFAULTS : image;
    paused = paused != null && paused;
    hibernated = hibernated != null && hibernated;
    config = config == null ? Map.of() : Map.copyOf(config);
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
