package io.kvorum.discovery;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Backoff;
import io.kvorum.client.Followed;
import io.kvorum.client.Route;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;

/** Turns the keys of a service into a list of instances. Values of another format are ignored. */
final class InstanceTracker implements Followed.Listener {
  /** Called in the synchronization context. */
  interface Listener {
    /** Receives all instances, sorted by key, after the first read and after each change. */
    void changed(List<ServiceInstance> instances);

    /** A request failed and will be retried. */
    void failed(Status reason);

    /** The watch is established. */
    default void following() {}
  }

  private final Listener listener;

  /** The published instances. During a full read, {@link #current} is a separate map. */
  private TreeMap<String, ServiceInstance> published = new TreeMap<>();

  private TreeMap<String, ServiceInstance> current = published;
  private boolean hasPublished;
  private boolean changed;

  private InstanceTracker(Listener listener) {
    this.listener = listener;
  }

  /** Tracks the keys under {@code service/}. Start the result in the synchronization context. */
  static Followed follow(
      String service,
      Route route,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      RandomGenerator random,
      Listener listener) {
    ByteString prefix = ByteString.copyFromUtf8(service + "/");
    return new Followed(
        route,
        prefix,
        Followed.behind(prefix),
        context,
        timer,
        new Backoff(random),
        new InstanceTracker(listener));
  }

  @Override
  public void begin() {
    current = new TreeMap<>();
  }

  @Override
  public void put(KeyValue pair) {
    String key = pair.getKey().toStringUtf8();
    Optional<ServiceInstance> now = ServiceInstance.parse(key, pair.getValue().toStringUtf8());
    Optional<ServiceInstance> before =
        Optional.ofNullable(now.isPresent() ? current.put(key, now.get()) : current.remove(key));
    changed |= !now.equals(before);
  }

  @Override
  public void delete(ByteString key) {
    changed |= current.remove(key.toStringUtf8()) != null;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // The maps are identical unless a full read has ended.
  public void reached(long revision) {
    boolean mustPublish =
        current == published ? changed : !hasPublished || !current.equals(published);
    published = current;
    changed = false;
    if (mustPublish) {
      hasPublished = true;
      listener.changed(List.copyOf(published.values()));
    }
  }

  @Override
  public void following() {
    listener.following();
  }

  @Override
  public void failed(Status reason) {
    listener.failed(reason);
  }
}
