package io.kvorum.operator.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The JSON responses of the console's API. Unknown values are {@code null}. Revisions, indexes and
 * ids are strings, because JavaScript numbers are exact only up to 2^53.
 */
final class Responses {
  private Responses() {}

  /** The caller's name and the console's capabilities. */
  record Session(String name, String mode, boolean actions, String version) {}

  record Clusters(List<Summary> items) {}

  /** A row of the cluster list. */
  record Summary(
      String namespace,
      String name,
      String phase,
      boolean healthy,
      boolean writesRefused,
      int members,
      int ready,
      String leader,
      String message,
      String version) {
    /** Sorts by namespace, and then by name. */
    static final Comparator<Summary> ORDER =
        Comparator.comparing(Summary::namespace).thenComparing(Summary::name);
  }

  /** The details of one cluster. */
  record Cluster(
      @JsonUnwrapped Summary summary,
      List<Member> memberList,
      Quorum quorum,
      List<Alarm> alarms,
      Standby standby,
      Activity action,
      List<ClusterCondition> conditions,
      List<Certificate> certificates,
      List<Backup> backups,
      List<Schedule> schedules,
      List<ClusterEvent> events,
      Permissions may) {}

  record Member(
      String name,
      String id,
      String role,
      String version,
      String raftIndex,
      String lag,
      Long dbSize,
      Long dbSizeInUse,
      Long quota,
      List<String> alarms,
      String message,
      String node,
      String zone) {}

  /** A raised alarm. Its member may be down, or may have been removed. */
  record Alarm(String alarm, String memberId) {}

  /** A cluster that follows another one. The field is null for any other cluster. */
  record Standby(
      String state,
      List<String> source,
      String lagRevisions,
      long lagSeconds,
      String verifiedRevision,
      String problem) {}

  record Quorum(int voters, int healthy, int required, int mayFail) {}

  /** The operator's current action, or the reason why it waits. */
  record Activity(String what, String why, String since) {}

  /** A condition of the cluster. */
  record ClusterCondition(
      String type, String status, boolean good, String reason, String message, String since) {}

  record Certificate(String name, String expires, long daysLeft) {}

  record Backup(
      String name,
      String type,
      String state,
      String finished,
      Long size,
      String revision,
      String verified,
      String message) {}

  record Schedule(
      String name,
      String schedule,
      boolean suspended,
      String last,
      String next,
      String lastBackup,
      String message) {}

  /** The caller's permissions for this cluster. */
  record Permissions(
      boolean events, boolean backups, boolean keys, boolean operate, boolean backUp) {}

  /** Exactly one field is set: text for printable bytes, and base64 for others. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Bytes(String text, String base64) {}

  /** A page is stale if it was read from a member that has no leader. */
  record Keys(String revision, boolean more, boolean stale, List<Key> items) {}

  /** A key without its value. The size is null if the page was too large to read with values. */
  record Key(
      Bytes key,
      Long size,
      long version,
      String createRevision,
      String modRevision,
      String lease) {}

  /**
   * A key with its value.
   *
   * @param value null for a Secret that the caller has not asked to see
   * @param kind describes a value that kube-apiserver stored in a binary format
   * @param yaml the decoded Kubernetes object
   */
  record Pair(
      @JsonUnwrapped Key about,
      Bytes value,
      boolean truncated,
      boolean secret,
      boolean object,
      boolean deleting,
      String kind,
      String yaml) {}

  record History(List<Change> items, boolean more, boolean compacted) {}

  /** A history with the times of its revisions, as far as a member knows them. */
  record TimedHistory(@JsonUnwrapped History history, Map<String, String> times) {}

  /** A put or a deletion. The history of a single key omits the key. A Secret has no value here. */
  record Change(
      String revision,
      String type,
      @JsonInclude(JsonInclude.Include.NON_NULL) Bytes key,
      Bytes value,
      boolean truncated,
      Long size,
      boolean secret,
      String kind) {}

  /** The name of the object that a request created. */
  record Created(String name) {}

  /** The reason why a request failed or a stream ended. */
  record ErrorMessage(String message) {}
}
