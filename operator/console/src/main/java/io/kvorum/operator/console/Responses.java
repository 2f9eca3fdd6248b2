package io.kvorum.operator.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.Comparator;
import java.util.List;

/**
 * What the pages are sent. Fields without a value are {@code null}; revisions, indexes and ids are
 * texts, because a browser's numbers end at 2^53.
 */
final class Responses {
  private Responses() {}

  /** Who asked, and what this console can do. */
  record Session(String name, String mode, boolean actions, String version) {}

  record Clusters(List<Summary> items) {}

  /** A cluster as one line of a list. */
  record Summary(
      String namespace,
      String name,
      String phase,
      boolean healthy,
      int members,
      int ready,
      String leader,
      String message,
      String version) {
    /** By namespace, then by name. */
    static final Comparator<Summary> ORDER =
        Comparator.comparing(Summary::namespace).thenComparing(Summary::name);
  }

  /** All about one cluster. */
  record Cluster(
      @JsonUnwrapped Summary summary,
      List<Member> memberList,
      Quorum quorum,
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

  record Quorum(int voters, int healthy, int required, int mayFail) {}

  /** What the operator does, or why it waits. */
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

  /** What the caller may see and do with this cluster. */
  record Permissions(
      boolean events, boolean backups, boolean keys, boolean operate, boolean backUp) {}

  /** Bytes as text where they are some, else as base64: one of the two. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Bytes(String text, String base64) {}

  record Keys(String revision, boolean more, List<Key> items) {}

  /** A key without its value; its size is unknown where the values are too large to be read. */
  record Key(
      Bytes key,
      Long size,
      long version,
      String createRevision,
      String modRevision,
      String lease) {}

  record Pair(@JsonUnwrapped Key about, Bytes value, boolean truncated) {}

  record History(List<Change> items, boolean more, boolean compacted) {}

  /** A write or a deletion; the key is left out where all are about one. */
  record Change(
      String revision,
      String type,
      @JsonInclude(JsonInclude.Include.NON_NULL) Bytes key,
      Bytes value,
      boolean truncated,
      Long size) {}

  /** Something was asked for, and has this name. */
  record Created(String name) {}

  /** Why something is not answered, or a stream ends. */
  record ErrorMessage(String message) {}
}
