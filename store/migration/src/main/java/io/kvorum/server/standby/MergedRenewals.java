package io.kvorum.server.standby;

import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps at most one renewal of each lease in progress. etcd's client repeats an unanswered renewal
 * twice a second, which would multiply the work when it is already slow. The repeats share the next
 * renewal, because the one in progress began too early to promise them a full TTL. The keep-alive
 * streams bound their number. Thread-safe.
 */
final class MergedRenewals implements LeaseSource {
  private final LeaseSource source;

  /** Has an entry for each lease with a renewal in progress. */
  private final Map<Long, List<Completion<Long>>> repeats = new HashMap<>();

  MergedRenewals(LeaseSource source) {
    this.source = source;
  }

  @Override
  public void renew(long id, Completion<Long> completion) {
    synchronized (this) {
      List<Completion<Long>> waiting = repeats.putIfAbsent(id, new ArrayList<>());
      if (waiting != null) {
        waiting.add(completion);
        return;
      }
    }
    send(id, List.of(completion));
  }

  private void send(long id, List<Completion<Long>> callers) {
    source.renew(
        id,
        Completion.of(
            ttlSeconds -> {
              sendRepeats(id);
              callers.forEach(caller -> caller.done(ttlSeconds));
            },
            reason -> {
              sendRepeats(id);
              callers.forEach(caller -> caller.failed(reason));
            }));
  }

  private void sendRepeats(long id) {
    List<Completion<Long>> waiting;
    synchronized (this) {
      waiting = repeats.remove(id);
      if (waiting.isEmpty()) {
        return;
      }
      repeats.put(id, new ArrayList<>());
    }
    send(id, waiting);
  }
}
