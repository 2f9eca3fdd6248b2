package io.kvorum.server.backup.repository;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What lies between the end of one chain and the start of the next, and cannot be restored. */
public record Hole(Span before, Span after) {
  /** Returns whether a chain that starts at this entry and time would leave a hole. */
  public static boolean opens(Span before, long index, Instant time) {
    return index > before.toIndex() || time.isAfter(before.toTime().plusMillis(1));
  }

  /** Returns the holes of a history, by the id of the backup that follows each. */
  public static Map<String, Hole> in(HistoryBackups history) {
    Map<String, Hole> holes = new HashMap<>();
    List<List<PublishedBackup>> chains = history.chains();
    for (int i = 1; i < chains.size(); i++) {
      Span before = chains.get(i - 1).getLast().manifest().span();
      BackupManifest next = chains.get(i).getFirst().manifest();
      if (opens(before, next.span().fromIndex(), next.span().fromTime())) {
        holes.put(next.id(), new Hole(before, next.span()));
      }
    }
    return holes;
  }

  public String text() {
    if (after.fromRevision() < before.toRevision()) {
      return "no backup covers the times between %s and %s, but no revision is missing"
          .formatted(before.toTime(), after.fromTime());
    }
    return "no backup covers the writes between revision %d (%s) and revision %d (%s)"
        .formatted(before.toRevision(), before.toTime(), after.fromRevision(), after.fromTime());
  }

  public void addTo(JsonObject result) {
    result.addProperty("hole", text());
    result.addProperty("holeFromRevision", before.toRevision());
    result.addProperty("holeToRevision", after.fromRevision());
    result.addProperty("holeFromTime", before.toTime().toString());
    result.addProperty("holeToTime", after.fromTime().toString());
  }
}
