package io.kvorum.operator.cluster.desired;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.SpecMetadata;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Objects of the Prometheus operator. */
public final class Monitoring {
  /** Group and version of both kinds. */
  public static final String API = "monitoring.coreos.com/v1";

  public static final String SERVICE_MONITOR = "ServiceMonitor";
  public static final String RULE = "PrometheusRule";

  private Monitoring() {}

  /** Scrapes every member. */
  public static GenericKubernetesResource serviceMonitor(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("selector", Map.of("matchLabels", sorted(Map.of(ClusterKeys.CLUSTER.name(), name, ClusterKeys.SERVICE.name(), "metrics"))));
    spec.put("namespaceSelector", Map.of("matchNames", List.of(cluster.getMetadata().getNamespace())));
    spec.put("endpoints", List.of(sorted(Map.of("port", "metrics", "path", "/metrics", "interval", "15s"))));
    return resource(cluster, SERVICE_MONITOR, spec);
  }

  /**
   * Alerts on what a person must look at. How many voters there should be is written into them: a pod that is missing is no target of Prometheus, and with the last
   * one all series are gone.
   */
  public static GenericKubernetesResource rules(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    int voters = cluster.getSpec().hibernated() || cluster.getStatus() == null ? 0 : cluster.getStatus().replicas();
    String jobs = "{namespace=\"" + cluster.getMetadata().getNamespace() + "\",service=\"" + Names.metricsService(name) + "\"}";
    String answering = "(count(etcd_server_is_learner" + jobs + " == 0) or vector(0))";
    List<Map<String, Object>> rules =
        List.of(
            alert("KvorumMembersDown", answering + " < " + voters, "5m", "warning", "A member of " + name + " does not respond."),
            alert(
                "KvorumInsufficientMembers", answering + " < " + (voters == 0 ? 0 : voters / 2 + 1), "1m", "critical",
                name + " has lost its quorum and cannot accept writes."),
            alert("KvorumNoLeader", "etcd_server_has_leader" + jobs + " == 0", "1m", "critical", "A member of " + name + " has no leader."),
            alert(
                "KvorumManyLeaderChanges", "increase(etcd_server_leader_changes_seen_total" + jobs + "[15m]) >= 4", "5m", "warning",
                "The leader of " + name + " changes often."),
            alert(
                "KvorumDatabaseNearlyFull",
                "etcd_mvcc_db_total_size_in_bytes" + jobs + " / etcd_server_quota_backend_bytes" + jobs + " > 0.9", "10m", "critical",
                "The database of " + name + " has nearly reached its quota."),
            alert(
                "KvorumHistoryNotCompacted",
                "predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes" + jobs + "[1d], 14 * 86400) > etcd_server_quota_backend_bytes" + jobs
                    + " and changes(etcd_debugging_mvcc_compact_revision" + jobs + "[1d]) == 0",
                "12h", "warning", "Nothing has compacted " + name + " for a day, and it will reach its quota within two weeks. Set or shorten spec.autoCompaction."),
            alert(
                "KvorumSlowLog", "histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket" + jobs + "[5m])) > 0.5", "10m", "warning",
                "An fsync of the Raft log (WAL) of " + name + " takes more than half a second."),
            alert(
                "KvorumMemberOutOfSpace", "kvorum_space_exhausted" + jobs + " == 1", "1m", "critical",
                "A member of " + name + " has stopped replicating, because its volume is full."),
            alert(
                "KvorumClockOffset", "abs(kvorum_peer_clock_offset_seconds" + jobs + ") > 1", "5m", "warning",
                "The clocks of two members of " + name + " differ."),
            alert(
                "KvorumDutyFailing", "kvorum_duty_overdue_seconds" + jobs + " > 900 or increase(kvorum_duty_failures_total" + jobs + "[10m]) > 10", "15m", "warning",
                "A periodic duty of a member of " + name + " keeps failing or hangs."),
            alert(
                "KvorumRepairsRepeat", "kvorum_repair_incidents" + jobs + " > 1", "0m", "warning",
                "A member of " + name + " has had damaged data more than once in 7 days, so its disk is probably failing."),
            alert(
                "KvorumRepairStuck", "kvorum_unrepaired_files" + jobs + " > 0", "5m", "critical",
                "A member of " + name + " cannot repair its damaged data. Run kvorum status to see why."));
    List<Map<String, Object>> all = Stream.concat(rules.stream(), standbyRules(cluster, jobs).stream()).toList();
    return resource(cluster, RULE, Map.of("groups", List.of(ordered("name", "kvorum-" + name, "rules", all))));
  }

  private static List<Map<String, Object>> standbyRules(KvorumCluster cluster, String jobs) {
    StandbySpec standby = cluster.getSpec().standby();
    if (standby == null || !cluster.readOnlyStandby()) {
      return List.of();
    }
    String name = cluster.getMetadata().getName();
    String state = "max(kvorum_standby_state" + jobs.replace("}", ",state=\"%s\"}") + ") == 1";
    return List.of(
        alert(
            "KvorumStandbyLagging", "min(kvorum_standby_lag_seconds" + jobs + ") > " + standby.maxLagSeconds() + " and " + state.formatted("following"), "5m",
            "warning", "The standby " + name + " lags behind its source, so a failover would lose writes."),
        alert(
            "KvorumStandbyStalled", "max(kvorum_standby_stalled" + jobs + ") == 1 and min(kvorum_standby_lag_seconds" + jobs + ") > " + standby.maxLagSeconds(), "1m",
            "warning", "The standby " + name + " does not keep up with its source. See its StandbyInSync condition."),
        alert("KvorumStandbySeeding", state.formatted("seeding"), "30m", "warning", "The standby " + name + " is still loading a snapshot of its source."),
        alert("KvorumStandbyDiverged", state.formatted("diverged"), "1m", "critical", "The standby " + name + " has other data than its source and has stopped following."));
  }

  private static Map<String, Object> alert(String name, String expression, String holds, String severity, String text) {
    Map<String, Object> rule = ordered("alert", name, "expr", expression);
    rule.put("for", holds);
    rule.put("labels", Map.of("severity", severity));
    rule.put("annotations", Map.of("summary", text));
    return rule;
  }

  private static GenericKubernetesResource resource(KvorumCluster cluster, String kind, Map<String, Object> spec) {
    String name = cluster.getMetadata().getName();
    GenericKubernetesResource resource = new GenericKubernetesResourceBuilder()
        .withApiVersion(API)
        .withKind(kind)
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(name))
        .endMetadata()
        .addToAdditionalProperties("spec", spec)
        .build();
    return new SpecMetadata(cluster.getSpec().monitoring().labels(), Map.of()).addTo(resource);
  }

  private static Map<String, Object> ordered(String first, Object one, String second, Object other) {
    Map<String, Object> map = new LinkedHashMap<>();
    map.put(first, one);
    map.put(second, other);
    return map;
  }

  private static Map<String, Object> sorted(Map<String, Object> map) {
    return new java.util.TreeMap<>(map);
  }
}
