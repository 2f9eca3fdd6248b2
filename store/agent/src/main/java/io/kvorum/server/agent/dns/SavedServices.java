package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Followed;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.agent.saved.SavedState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Saves the entries that a watch reports, and passes them on. It runs in the watch's
 * synchronization context.
 *
 * <p>It saves only what the cluster has. An expired instance that DNS keeps is not saved, because a
 * restarted agent would serve it without a time limit.
 */
final class SavedServices implements Followed.Listener {
  private final SavedState state;
  private final ServiceMap services;
  private final Predicate<String> isDeleted;
  private final Followed.Listener next;
  private boolean listing;

  /** Whether the table has come from the cluster, and not from the file. */
  private boolean listed;

  private boolean watching;
  private long confirmedNanos;

  SavedServices(
      SavedState state, ServiceMap services, Predicate<String> isDeleted, Followed.Listener next) {
    this.state = state;
    this.services = services;
    this.isDeleted = isDeleted;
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
    return new Position(services.serial(), 0, "", age);
  }

  private SavedState.Snapshot snapshot() {
    List<Map.Entry<String, ServiceInstance>> entries = services.entries(isDeleted.negate());
    return sink -> {
      for (Map.Entry<String, ServiceInstance> entry : entries) {
        sink.accept(
            ByteString.copyFromUtf8(entry.getKey()),
            ByteString.copyFromUtf8(entry.getValue().toEntry().toJson()));
      }
    };
  }

  @Override
  public void begin() {
    listing = true;
    next.begin();
  }

  @Override
  public void put(KeyValue pair) {
    if (!listing) {
      state.changed(pair.getKey(), pair.getValue());
    }
    next.put(pair);
  }

  @Override
  public void delete(ByteString key) {
    delete(key, 0);
  }

  @Override
  public void delete(ByteString key, long revision) {
    state.changed(key, ByteString.EMPTY);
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
