package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.Followed;
import io.kvorum.client.FollowedInstances;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.agent.saved.SavedState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Saves the entries that a watch reports, and passes them on. It runs in the watch's
 * synchronization context.
 *
 * <p>An expired instance that DNS keeps is saved as a {@link KeptEntry}, so that a restarted agent
 * serves it for no longer than this one would.
 */
final class SavedServices implements Followed.Listener {
  private final SavedState state;
  private final ServiceMap services;
  private final FollowedInstances<ServiceInstance> next;
  private boolean listing;

  /** Whether the table has come from the cluster, and not from the file. */
  private boolean listed;

  private boolean watching;
  private long confirmedNanos;

  SavedServices(SavedState state, ServiceMap services, FollowedInstances<ServiceInstance> next) {
    this.state = state;
    this.services = services;
    this.next = next;
  }

  /** Saves what is due. Call this once a second. */
  void save() {
    if (listed && services.isKnown()) {
      state.save(position(), this::snapshot);
    }
  }

  /** Saves for the last time, which can block. The watch must have been closed. */
  void saveAndClose() {
    if (listed && services.isKnown()) {
      state.saveAndClose(position(), this::snapshot);
    } else {
      state.close();
    }
  }

  private Position position() {
    Duration age = Duration.ofNanos(watching ? 0 : System.nanoTime() - confirmedNanos);
    return new Position(services.serial(), 0, 0, "", age);
  }

  private SavedState.Snapshot snapshot() {
    Instant now = state.now();
    Map<String, Instant> keptUntil = new HashMap<>();
    List<Map.Entry<String, ServiceInstance>> entries = new ArrayList<>();
    for (Map.Entry<String, ServiceInstance> entry : services.entries()) {
      Optional<Duration> kept = next.keptFor(entry.getKey());
      kept.ifPresent(left -> keptUntil.put(entry.getKey(), now.plus(left)));
      if (kept.isPresent() || !next.isDeleted(entry.getKey())) {
        entries.add(entry);
      }
    }
    return sink -> {
      for (Map.Entry<String, ServiceInstance> entry : entries) {
        ByteString value = ByteString.copyFromUtf8(entry.getValue().toEntry().toJson());
        Instant until = keptUntil.get(entry.getKey());
        sink.accept(
            ByteString.copyFromUtf8(entry.getKey()),
            until == null ? value : new KeptEntry(until, value).toBytes());
      }
    };
  }

  @Override
  public void started(Runnable listAgain) {
    next.started(listAgain);
  }

  @Override
  public void begin() {
    listing = true;
    next.begin();
  }

  @Override
  public void put(KeyValue pair) {
    if (!listing) {
      // A client's value must not pass for a kept instance.
      boolean unusable =
          pair.getValue().size() > EntryLimits.VALUE_BYTES_MAX
              || KeptEntry.parse(pair.getValue()).isPresent();
      changed(pair.getKey(), unusable ? ByteString.EMPTY : pair.getValue());
    }
    next.put(pair);
  }

  private void changed(ByteString key, ByteString value) {
    if (key.size() <= EntryLimits.KEY_BYTES_MAX) {
      state.changed(key, value);
    }
  }

  @Override
  public void delete(ByteString key) {
    delete(key, 0);
  }

  @Override
  public void delete(ByteString key, long revision) {
    changed(key, ByteString.EMPTY);
    next.delete(key, revision);
  }

  @Override
  public void reached(long revision) {
    if (listing) {
      state.replaced();
    }
    listing = false;
    listed = true;
    confirmedNanos = System.nanoTime();
    next.reached(revision);
  }

  @Override
  public void following() {
    watching = true;
    next.following();
  }

  @Override
  public void compacted(long compactRevision) {
    endWatch();
    next.compacted(compactRevision);
  }

  @Override
  public void failed(Status reason) {
    endWatch();
    next.failed(reason);
  }

  private void endWatch() {
    if (watching) {
      confirmedNanos = System.nanoTime();
    }
    watching = false;
  }

  @Override
  public void closed() {
    next.closed();
  }
}
