package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.backup.HistoryReplay.Sink;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Reads the Lease of kube-controller-manager. Its garbage collector starts with an empty memory
 * when a process becomes the leader, and a process that loses the Lease exits.
 */
record ControllerManager(Session session, KeyRange registry) {
  private static final String STAND_IN = "kvorum-undo";
  private static final int TAKEOVER_SECONDS_MAX = 120;

  static final String RESTART =
      "kubectl -n kube-system patch lease kube-controller-manager --type=merge"
          + " -p '{\"spec\":{\"holderIdentity\":\""
          + STAND_IN
          + "\"}}'";

  private ByteString key() {
    return registry
        .key()
        .concat(ByteString.copyFromUtf8("leases/kube-system/kube-controller-manager"));
  }

  /** The Lease is unreadable if it is encrypted, or if there is no leader election. */
  StoredObject lease() throws IOException, InterruptedException {
    KeyValue pair = session.keys(new KeyRange(key(), ByteString.EMPTY), 0).next();
    return StoredObject.of(pair == null ? ByteString.EMPTY : pair.getValue());
  }

  /** Waits for the next leader, if the user has run {@link #RESTART}. */
  void awaitLeader() throws IOException, InterruptedException {
    for (int seconds = 0; seconds < TAKEOVER_SECONDS_MAX; seconds++) {
      if (!lease().text("spec.holderIdentity").equals(STAND_IN)) {
        return;
      }
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  /** Whether the live history shows a new leader after the last deletion of any of the keys. */
  boolean leadsSinceDeletionOf(Set<ByteString> keys) throws IOException, InterruptedException {
    AtomicBoolean fresh = new AtomicBoolean();
    AtomicReference<String> leader = new AtomicReference<>("");
    Sink sink =
        (events, _) -> {
          for (Event event : events) {
            ByteString key = event.getKv().getKey();
            if (event.getType() == Event.EventType.DELETE && keys.contains(key)) {
              fresh.set(false);
            } else if (key.equals(key())) {
              leader.set(holder(event.getPrevKv()).orElse(leader.get()));
              // A leader acquires its own Lease again if somebody has deleted or released it.
              boolean other = !holder(event.getKv()).orElse(leader.get()).equals(leader.get());
              fresh.compareAndSet(false, other && !leader.get().isEmpty() && isAcquired(event));
            }
          }
        };
    new LiveHistory(session, registry, true).read(1, session.revision(registry), sink);
    return fresh.get();
  }

  /** Each process has its own identity. */
  private static Optional<String> holder(KeyValue lease) {
    return Optional.of(StoredObject.of(lease.getValue()).text("spec.holderIdentity"))
        .filter(holder -> !holder.isEmpty() && !holder.equals(STAND_IN));
  }

  private static boolean isAcquired(Event event) {
    String before = StoredObject.of(event.getPrevKv().getValue()).text("spec.acquireTime");
    return !before.equals(StoredObject.of(event.getKv().getValue()).text("spec.acquireTime"));
  }
}
