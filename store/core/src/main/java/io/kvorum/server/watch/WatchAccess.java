package io.kvorum.server.watch;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.server.auth.AccessChange;
import io.kvorum.server.auth.Principal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Ends watches whose user has lost access. All but {@link #changed} runs on the watch thread.
 *
 * <ol>
 *   <li>Apply reports a change before it publishes a later write. Every change is enforced, even if
 *       the next one reverts it, before such a write is delivered live or from history.
 *   <li>A stream that has no permitted watch left ends with the refusal.
 *   <li>On other streams, each denied watch is cancelled as compacted, with the refusal as its
 *       reason. Without a compact revision, clientv3 would close its channel and report no error.
 * </ol>
 */
final class WatchAccess {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

  private final WatchCore core;
  private final Map<WatchStream, Principal> principals = new HashMap<>();
  private final Queue<AccessChange> changes = new ConcurrentLinkedQueue<>();

  WatchAccess(WatchCore core) {
    this.core = core;
  }

  void changed(AccessChange change) {
    changes.add(change);
  }

  void closed(WatchStream stream) {
    principals.remove(stream);
  }

  /**
   * Checks a permitted request again, because a change may have overtaken it on its way here.
   *
   * @return the reason for refusing it, or null
   */
  String admit(WatchStream stream, WatchCreateRequest request, Principal principal) {
    // Changes from before the request must not be held against it later.
    enforce();
    Status status =
        principal.read(ByteString.copyFrom(WatchRules.key(request)), request.getRangeEnd());
    if (status.isOk() && !stream.closed()) {
      principals.put(stream, principal);
    }
    return WatchService.refusal(status);
  }

  /** Enforces the changes reported so far, and returns whether there were any. */
  boolean enforce() {
    int count = changes.size();
    for (int i = 0; i < count; i++) {
      AccessChange change = changes.remove();
      List<WatchStream> affected =
          principals.entrySet().stream()
              .filter(entry -> change.affects(entry.getValue()))
              .map(Map.Entry::getKey)
              .toList();
      affected.forEach(stream -> check(stream, principals.get(stream).after(change)));
    }
    return count > 0;
  }

  private void check(WatchStream stream, Principal principal) {
    List<Watcher> denied = new ArrayList<>();
    Status refusal = Status.OK;
    boolean anyPermitted = false;
    for (Watcher watcher : stream.watchers()) {
      if (watcher.state == Watcher.State.COMPACTED) {
        continue;
      }
      Status status = principal.read(ByteString.copyFrom(watcher.key), rangeEnd(watcher));
      if (status.isOk()) {
        anyPermitted = true;
      } else {
        refusal = status;
        denied.add(watcher);
      }
    }
    if (anyPermitted) {
      String reason = WatchService.refusal(refusal);
      denied.forEach(watcher -> core.cancelAsCompacted(watcher, firstUnsent(watcher), reason));
    } else if (!denied.isEmpty()) {
      core.close(stream, refusal);
    }
  }

  private long firstUnsent(Watcher watcher) {
    return watcher.state == Watcher.State.BEHIND
        ? watcher.next
        : Math.max(watcher.next, core.revision() + 1);
  }

  private static ByteString rangeEnd(Watcher watcher) {
    if (watcher.single()) {
      return ByteString.EMPTY;
    }
    return watcher.end.length == 0 ? NO_END : ByteString.copyFrom(watcher.end);
  }
}
