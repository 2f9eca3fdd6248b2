package io.kvorum.operator.backups.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sums up the deltas that build on a backup and no longer have a KvorumBackup. It is an annotation,
 * because older clients reject new status fields, and Velero restores no status.
 *
 * @param base the id of that backup, so that a copy of the annotation means nothing
 * @param first the lowest name
 * @param last the highest name
 * @param revision the highest revision
 * @param until when the newest delta was taken
 * @param links the ids of the deltas on which other KvorumBackups build
 * @param runs how many of the deltas each schedule has taken
 */
public record RecordedDeltas(
    String base,
    int count,
    long bytes,
    String first,
    String last,
    long revision,
    String until,
    List<String> links,
    Map<String, Integer> runs) {
  private static final RecordedDeltas NONE =
      new RecordedDeltas("", 0, 0, "~", "", 0, Api.time(Instant.EPOCH), List.of(), Map.of());

  public RecordedDeltas {
    first = Api.orEmpty(first);
    last = Api.orEmpty(last);
    Instant.parse(until); // Throws if the timestamp is invalid.
    links = List.copyOf(links);
    runs = runs == null ? Map.of() : Map.copyOf(runs);
  }

  /** Returns a count of 0 if the annotation is absent, garbled or another backup's. */
  public static RecordedDeltas of(KvorumBackup backup) {
    String text = BackupKeys.DELTAS.text(backup);
    if (!text.startsWith("{") || backup.known().artefact() == null) {
      return NONE;
    }
    try {
      RecordedDeltas found = StoredStatus.JSON.readValue(text, RecordedDeltas.class);
      return backup.known().artefact().id().equals(found.base) ? found : NONE;
    } catch (JsonProcessingException garbled) {
      return NONE;
    }
  }

  /** Returns whether the {@link DeltaIndex} can have this name. */
  public boolean mayContain(String name) {
    return first.compareTo(name) <= 0 && last.compareTo(name) >= 0;
  }

  RecordedDeltas plus(KvorumBackup delta) {
    String name = delta.getMetadata().getName();
    // A wrong clock cannot move the API server's time, and the next backup dates the chain's end.
    boolean own = Retention.continuous(delta) && !Provenance.isAdopted(delta.known());
    Instant dated = own ? Provenance.created(delta) : Provenance.finished(delta);
    Map<String, Integer> more = new HashMap<>(runs);
    if (!Retention.continuous(delta)) {
      more.merge(Retention.schedule(delta), 1, Integer::sum);
    }
    return new RecordedDeltas(
        base,
        count + 1,
        bytes + delta.known().artefact().sizeBytes(),
        Collections.min(List.of(first, name)),
        Collections.max(List.of(last, name)),
        Math.max(revision, Chains.revision(delta)),
        Api.time(Collections.max(List.of(Instant.parse(until), dated))),
        links,
        more);
  }

  String toJson(String baseId, List<String> linked) {
    var whole =
        new RecordedDeltas(baseId, count, bytes, first, last, revision, until, linked, runs);
    return StoredStatus.JSON.valueToTree(whole).toString();
  }
}
