package io.kvorum.operator.cluster.operation;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.cluster.observe.Authorship;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.StorageSpec;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.status.AdvisedCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The operations that a cluster has begun or rejected. One that is created again with the same name
 * and task is a repetition, which runs only if its {@link Task.Repetition} allows that. Pure.
 */
public final class OperationHistory {
  /**
   * Beyond this many entries, the oldest are dropped: first those without a manifest, and last
   * those that replace data.
   */
  static final int CAPACITY = 500;

  /** Stands for the task of a recovery of which an earlier release has kept only the name. */
  private static final String ANY_TASK = "*";

  /** An operation that is created this soon after its cluster comes from the same manifests. */
  private static final Duration TOGETHER = Duration.ofSeconds(10);

  private final KvorumCluster cluster;
  private final Map<String, String> stored;
  private final Map<String, Entry> entries = new HashMap<>();

  /**
   * The final status of an operation that must not run.
   *
   * @param skipped whether it repeats an earlier operation
   */
  public record Verdict(Phase phase, String message, boolean skipped) {
    public Verdict(Phase phase, String message) {
      this(phase, message, false);
    }
  }

  /**
   * @param holder the UID of the last object with this name and task, or empty if the operator has
   *     deleted it. It is stored as a part of the UID, because release 0.7.0 would drop an entry
   *     with another word.
   */
  private record Entry(
      String created,
      Phase phase,
      boolean applied,
      String task,
      String uid,
      String holder,
      boolean replacesData) {
    private static final Pattern TEXT =
        Pattern.compile(
            "(\\S+) (RUNNING|SUCCEEDED|FAILED|REJECTED) (applied|created) (\\S+) ([^ /]+)/?(\\S*)("
                + " data)?");

    static Optional<Entry> parse(String text) {
      return Optional.of(TEXT.matcher(text))
          .filter(Matcher::matches)
          .map(parts ->
              new Entry(
                  parts.group(1),
                  Phase.valueOf(parts.group(2)),
                  parts.group(3).equals("applied"),
                  parts.group(4),
                  parts.group(5),
                  parts.group(6),
                  parts.group(7) != null));
    }

    String text() {
      return String.join(" ", created, phase.name(), applied ? "applied" : "created", task, uid)
          + (holder.isEmpty() ? "" : "/" + holder)
          + (replacesData ? " data" : "");
    }

    Entry heldBy(String object) {
      return new Entry(created, phase, applied, task, uid, object, replacesData);
    }

    /** Whether a person or script asks for it again, and not just a sync that finds it missing. */
    boolean isRequestedAgainBy(KvorumOperation operation) {
      boolean deletedByUser = !holder.isEmpty() && !holder.equals(operation.getMetadata().getUid());
      return !Authorship.isDeployed(operation)
          && (deletedByUser || !Authorship.isApplied(operation));
    }
  }

  /**
   * Reads the stored entries, and skips damaged ones. An entry's key is its operation's name until
   * another task takes that name.
   */
  public OperationHistory(KvorumCluster cluster, Map<String, String> stored) {
    this.cluster = cluster;
    this.stored = Map.copyOf(stored);
    stored.forEach((name, text) -> Entry.parse(text).ifPresent(one -> entries.put(name, one)));
    String recovered = cluster.known().memory().recovered();
    if (!recovered.isEmpty()) {
      String created = cluster.getMetadata().getCreationTimestamp();
      entries.putIfAbsent(
          recovered, new Entry(created, Phase.SUCCEEDED, true, ANY_TASK, "-", "", true));
    }
  }

  /** Whether the task is harmless and a person or script requests it, who may reuse its name. */
  public static boolean isRepeatable(KvorumOperation operation) {
    return Task.of(operation).traits().repetition() == Task.Repetition.ALWAYS
        && !Authorship.isDeployed(operation);
  }

  /**
   * Returns how a pending operation ends without running, or nothing if it may run.
   *
   * @param backups finds a KvorumBackup by its name
   */
  public Optional<Verdict> verdict(
      KvorumOperation operation, Function<String, Optional<KvorumBackup>> backups) {
    if (replacesData(operation)
        && !createdAt(operation).isAfter(createdAt(cluster).plus(TOGETHER))) {
      return Optional.of(
          new Verdict(
              Phase.REJECTED,
              "it was created before or together with its cluster, so it may be meant for an"
                  + " earlier one; to run it, give it a new name, and to start a cluster from a"
                  + " backup, set bootstrap.recovery"));
    }
    return earlier(operation)
        .map(entry -> repetition(entry, operation))
        .or(() -> restoreForAnEarlierCluster(operation, backups));
  }

  /** The history is lost with its namespace, so nothing tells whether such a restore has run. */
  private Optional<Verdict> restoreForAnEarlierCluster(
      KvorumOperation operation, Function<String, Optional<KvorumBackup>> backups) {
    return Optional.ofNullable(operation.getSpec().restoreInPlace())
        .filter(_ -> Authorship.isDeployed(operation))
        .flatMap(restore -> backups.apply(restore.backupRef()))
        .filter(backup -> backup.known().usable())
        .filter(backup -> Provenance.restorablePoint(backup).isBefore(createdAt(cluster)))
        .map(_ ->
            new Verdict(
                Phase.REJECTED,
                ("its backup is older than this KvorumCluster, so it may have run on an earlier"
                        + " one; remove it from Git, and to restore that backup, run"
                        + " %s %s --acknowledge-data-loss")
                    .formatted(
                        AdvisedCommand.plugin(cluster, "restore"),
                        operation.getSpec().restoreInPlace().backupRef())));
  }

  /** A sync gets the first result. Whoever requests it again expects a run, and is refused. */
  private static Verdict repetition(Entry entry, KvorumOperation operation) {
    String advice = "; it is not repeated, so to run it again, give it a new name";
    if (entry.task().equals(ANY_TASK)) {
      return new Verdict(
          Phase.REJECTED,
          "an operation of this name has already recovered the cluster" + advice,
          true);
    }
    boolean ended = entry.phase().isFinal();
    return new Verdict(
        entry.isRequestedAgainBy(operation) ? Phase.REJECTED : ended ? entry.phase() : Phase.FAILED,
        "this operation was already requested at %s, and %s%s"
            .formatted(
                entry.created(),
                ended ? "ended as " + Api.word(entry.phase()) : "was deleted while it ran",
                advice),
        true);
  }

  /** Whether a finished operation stays, because its manifest would only create it again. */
  public boolean keeps(KvorumOperation operation) {
    return keepsByDefault(operation)
        || (Authorship.isApplied(operation) && earlier(operation).isPresent());
  }

  /** The part of {@link #keeps} that needs no cluster. */
  public static boolean keepsByDefault(KvorumOperation operation) {
    return !isRepeatable(operation)
        && Authorship.isApplied(operation)
        && operation.getSpec().ttlSecondsAfterFinished() == KvorumOperationSpec.DEFAULT_TTL_SECONDS;
  }

  /**
   * Returns the merge patch that records an operation which is no longer pending.
   *
   * @param expires whether the operator is about to delete it
   */
  public Map<String, String> patch(KvorumOperation operation, boolean expires) {
    String holder = expires ? "" : operation.getMetadata().getUid();
    Map<String, Entry> next = new HashMap<>(entries);
    Phase phase = operation.getStatus().phase();
    String name = operation.getMetadata().getName();
    boolean repeated =
        earlier(operation)
            .filter(entry -> !entry.task().equals(ANY_TASK) || phase == Phase.REJECTED)
            .isPresent();
    if (repeated) {
      // A skipped repetition is kept, so a later one shows that somebody has deleted it.
      earlier(operation)
          .filter(old -> old.holder().isEmpty() && Authorship.isApplied(operation))
          .ifPresent(
              old -> next.replaceAll((_, entry) -> entry.equals(old) ? old.heldBy(holder) : entry));
    } else if (!isRepeatable(operation)) {
      Optional.ofNullable(entries.get(name))
          .filter(old -> !isSameTask(old, operation))
          .ifPresent(old -> next.put(formerKey(name, old.task()), old));
      next.put(
          name,
          new Entry(
              operation.getMetadata().getCreationTimestamp(),
              phase,
              Authorship.isApplied(operation),
              task(operation),
              operation.getMetadata().getUid(),
              holder,
              replacesData(operation)));
    }
    Map<String, String> patch = new HashMap<>();
    stored.keySet().forEach(key -> patch.put(key, null));
    next.keySet().stream()
        .sorted(
            Comparator.comparing((String key) -> key.equals(name))
                .thenComparing(key -> next.get(key).applied())
                .thenComparing(key -> next.get(key).replacesData())
                .thenComparing(key -> next.get(key).created())
                .reversed())
        .limit(CAPACITY)
        .forEach(key -> patch.put(key, next.get(key).text()));
    stored.forEach(patch::remove);
    return patch;
  }

  /** Returns the entry of another operation that keeps this one from running. */
  private Optional<Entry> earlier(KvorumOperation operation) {
    boolean harmless = Task.of(operation).traits().repetition() == Task.Repetition.ON_REQUEST;
    String name = operation.getMetadata().getName();
    return Stream.of(name, formerKey(name, task(operation)), formerKey(name, ANY_TASK))
        .map(entries::get)
        .filter(entry -> entry != null && !isRepeatable(operation) && isSameTask(entry, operation))
        .findFirst()
        .filter(entry -> !entry.uid().equals(operation.getMetadata().getUid()))
        .filter(entry -> !harmless || !entry.isRequestedAgainBy(operation));
  }

  private static boolean isSameTask(Entry entry, KvorumOperation operation) {
    return entry.task().equals(ANY_TASK)
        ? replacesData(operation)
        : entry.task().equals(task(operation));
  }

  /** No name has an underscore, and a ConfigMap's key may have 253 characters. */
  private static String formerKey(String name, String task) {
    return name.substring(0, Math.min(name.length(), 200))
        + "_"
        + Digest.sha256(name + " " + task).substring(0, 16);
  }

  /** Whether a history with this operation must stay for a later cluster on the same PVCs. */
  public boolean outlivesCluster(KvorumOperation operation) {
    return replacesData(operation)
        || (Authorship.isApplied(operation)
            && cluster.getSpec().storage().retention().whenDeleted() == StorageSpec.Policy.RETAIN);
  }

  /** Whether the operation can discard writes. */
  private static boolean replacesData(KvorumOperation operation) {
    return Task.of(operation).replacesData();
  }

  /** Later releases must compute the same hash, so a new field of a task may have no default. */
  private static String task(KvorumOperation operation) {
    ObjectNode spec = KubernetesJson.mapper().valueToTree(operation.getSpec());
    spec.remove(List.of("ttlSecondsAfterFinished", "deadlineSeconds"));
    return Digest.sha256(spec.toString()).substring(0, 16);
  }

  private static Instant createdAt(HasMetadata resource) {
    return Instant.parse(resource.getMetadata().getCreationTimestamp());
  }
}
