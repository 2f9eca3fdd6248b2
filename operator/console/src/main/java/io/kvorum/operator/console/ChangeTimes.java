package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfRequest;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the times at which changes were written. */
final class ChangeTimes {
  private ChangeTimes() {}

  /**
   * Returns the known times by revision. A member has none for revisions that reached it in a
   * snapshot, so the members are asked in turn.
   */
  static Map<String, String> of(StoreSession store, List<Responses.Change> changes) {
    Set<Long> unknown = new LinkedHashSet<>();
    changes.forEach(change -> unknown.add(Long.parseLong(change.revision())));
    Map<String, String> times = new HashMap<>();
    for (Endpoint member : store.responding()) {
      if (unknown.isEmpty()) {
        break;
      }
      var request = TimesOfRequest.newBuilder().addAllRevisions(unknown).build();
      List<Long> millis;
      try {
        millis = store.readAt(member, TimesGrpc.getTimesOfMethod(), request).getTimesMillisList();
      } catch (StatusRuntimeException e) {
        // The changes are useful without times, so the page does not wait for another timeout.
        break;
      }
      for (int i = 0; i < millis.size(); i++) {
        if (millis.get(i) != 0) {
          long revision = request.getRevisions(i);
          times.put(Long.toString(revision), Instant.ofEpochMilli(millis.get(i)).toString());
          unknown.remove(revision);
        }
      }
    }
    return times;
  }
}
