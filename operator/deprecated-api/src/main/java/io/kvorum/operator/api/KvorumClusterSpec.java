package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import java.util.List;
import java.util.Map;

/** What a user asks for. Absent fields get their defaults here as well as in the API server, so that a file read on a laptop means the same. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumClusterSpec(
    Integer replicas,
    String version,
    ImageSpec image,
    Boolean paused,
    Boolean hibernated,
    StorageSpec storage,
    Map<String, String> config,
    Long quotaBytes,
    List<PrefixQuota> quotas,
    AutoCompactionSpec autoCompaction,
    String heartbeatInterval,
    String electionTimeout,
    ResourceRequirements resources,
    List<String> jvmOptions,
    PodTemplate podTemplate,
    JobTemplate jobTemplate,
    ServicesSpec services,
    NetworkPolicySpec networkPolicy,
    TlsSpec tls,
    AuthSpec auth,
    LeaderSpec leader,
    UpdateSpec update,
    HealingSpec healing,
    MaintenanceSpec maintenance,
    BackupSpec backup,
    BootstrapSpec bootstrap,
    StandbySpec standby,
    DeletionSpec deletion,
    MonitoringSpec monitoring,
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
