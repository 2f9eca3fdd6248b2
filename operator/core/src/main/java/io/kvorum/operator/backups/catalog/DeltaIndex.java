package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps the names of {@link RecordedDeltas} to their ids, which the images of all releases can
 * restore. An entry is an id, without the prefix of continuous deltas, and the last revision. The
 * operator's cache omits it.
 */
public final class DeltaIndex {
  static final Pattern ENTRY =
      Pattern.compile(
          "((?:[0-9]{12}|(?<schedule>[^ :]{1,63})-[0-9]{10})-[0-9a-z]{1,8}):([0-9]{1,18})");

  private DeltaIndex() {}

  /** Returns the annotations with the deltas that are still missing, and links to these ids. */
  public static Map<String, String> add(
      KvorumBackup base, List<KvorumBackup> deltas, Set<String> builtOn) {
    RecordedDeltas sum = RecordedDeltas.of(base);
    Map<String, MatchResult> entries = entries(base);
    for (KvorumBackup delta : deltas) {
      if (entries.put(delta.known().artefact().id(), entry(delta).orElseThrow()) == null) {
        sum = sum.plus(delta);
      }
    }
    List<String> links = entries.keySet().stream().filter(builtOn::contains).toList();
    String index = String.join(" ", entries.values().stream().map(MatchResult::group).toList());
    String json = sum.toJson(base.known().artefact().id(), links);
    // A later change of the base's policy must not delete retained deltas.
    return base.getSpec().deletionPolicy() == DeletionPolicy.RETAIN
        ? Map.of(
            BackupKeys.DELTA_INDEX.name(),
            index,
            BackupKeys.DELTAS.name(),
            json,
            BackupKeys.KEEP_DEPENDENTS.name(),
            "")
        : Map.of(BackupKeys.DELTA_INDEX.name(), index, BackupKeys.DELTAS.name(), json);
  }

  /** Returns nothing unless the operator has chosen the backup's name. */
  static Optional<MatchResult> entry(KvorumBackup delta) {
    String prefix = Retention.continuous(delta) ? Continuous.prefix(delta) : "";
    String text = delta.known().artefact().id() + ":" + Chains.revision(delta);
    Matcher entry = ENTRY.matcher(text.startsWith(prefix) ? text.substring(prefix.length()) : "");
    boolean named = entry.matches() && Retention.schedule(delta).equals(schedule(entry));
    return named ? Optional.of(entry) : Optional.empty();
  }

  private static String schedule(MatchResult entry) {
    return Api.orEmpty(entry.group("schedule"));
  }

  private static Map<String, MatchResult> entries(KvorumBackup base) {
    Map<String, MatchResult> byId = new LinkedHashMap<>();
    if (RecordedDeltas.of(base).count() > 0) {
      String text = BackupKeys.DELTA_INDEX.text(base);
      String prefix = Continuous.prefix(base);
      for (MatchResult entry : ENTRY.matcher(text).results().toList()) {
        byId.put((schedule(entry).isEmpty() ? prefix : "") + entry.group(1), entry);
      }
    }
    return byId;
  }

  /** Returns the KvorumBackup of this name, or else one that describes the recorded delta. */
  public static Optional<KvorumBackup> find(String name, List<KvorumBackup> backups) {
    var object = backups.stream().filter(one -> one.getMetadata().getName().equals(name));
    return object.findFirst().or(() -> recorded(name, backups));
  }

  /** Describes a recorded delta. It is as trusted and as intact as the backup that it builds on. */
  public static Optional<KvorumBackup> recorded(String name, List<KvorumBackup> backups) {
    List<KvorumBackup> found = new ArrayList<>();
    for (KvorumBackup base : backups) {
      if (RecordedDeltas.of(base).mayContain(name)) {
        for (var entry : entries(base).entrySet()) {
          String id = entry.getKey();
          if (id.substring(0, id.lastIndexOf('-')).equals(name)) {
            found.add(describe(base, name, id, entry.getValue()));
          }
        }
      }
    }
    // A wrong clock can have used the name before.
    return found.stream().max(Comparator.comparingLong(Chains::revision));
  }

  private static KvorumBackup describe(
      KvorumBackup base, String name, String id, MatchResult entry) {
    KvorumBackupStatus.Artefact from = base.known().artefact();
    String uri = Places.uri(base.known().destination(), id);
    long bytes = from.sizeBytes() + RecordedDeltas.of(base).bytes();
    var artefact =
        new KvorumBackupStatus.Artefact(
            id,
            uri,
            bytes,
            0L,
            "",
            from.toRevision(),
            Long.parseLong(entry.group(3)),
            from.clusterID(),
            from.version(),
            null,
            null,
            null,
            from.id(),
            "");
    var status = KvorumBackupStatusBuilder.builder(base.known()).type(Type.DELTA);
    KvorumBackup delta = KvorumResource.withStatus(base, status.artefact(artefact).build());
    delta.setMetadata(base.getMetadata().edit().withName(name).withAnnotations(Map.of()).build());
    String run = schedule(entry);
    var label =
        run.isEmpty()
            ? Map.of(BackupKeys.CONTINUOUS.name(), "true")
            : Map.of(BackupKeys.SCHEDULE.name(), run);
    delta.getMetadata().setLabels(label);
    return delta;
  }
}
