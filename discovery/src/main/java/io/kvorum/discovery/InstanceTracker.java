package io.kvorum.discovery;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Backoff;
import io.kvorum.client.Followed;
import io.kvorum.client.FollowedInstances;
import io.kvorum.client.Route;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;

/** Turns the keys of a service into a list of instances. Values of another format are ignored. */
final class InstanceTracker implements FollowedInstances.Listener<ServiceInstance> {
  private static final System.Logger LOG = System.getLogger(ServiceDirectory.class.getName());
  private static final int INSTANCE_BYTES = 384;
  private static final int FIELD_BYTES = 112;

  /** Called in the synchronization context. */
  interface Listener {
    /** Receives all instances, sorted by key, after the first read and after each change. */
    void changed(List<ServiceInstance> instances);

    /** A request failed and will be retried. */
    void failed(Status reason);

    /** The watch is established. */
    default void following() {}

    /** Receives the number of expired instances that are kept, whenever it changes. */
    default void keeping(int instances) {}

    /** An entry exceeds a limit, or there was no room for it. */
    default void skipped() {}
  }

  private final String service;
  private final Listener listener;
  private TreeMap<String, ServiceInstance> instances = new TreeMap<>();

  /** Receives a full read, while the previous instances stay published. */
  private Optional<TreeMap<String, ServiceInstance>> listing = Optional.empty();

  private boolean changed = true;
  private int kept;

  private InstanceTracker(String service, Listener listener) {
    this.service = service;
    this.listener = listener;
  }

  /** Tracks the keys under {@code service/}. Start the result in the synchronization context. */
  static Followed follow(
      String service,
      Duration keepExpired,
      Route route,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      RandomGenerator random,
      Listener listener) {
    ByteString prefix = ByteString.copyFromUtf8(service + "/");
    InstanceTracker tracker = new InstanceTracker(service, listener);
    return new Followed(
        route,
        prefix,
        Followed.behind(prefix),
        context,
        timer,
        new Backoff(random),
        new FollowedInstances<>(keepExpired, route, context, timer, tracker));
  }

  @Override
  public Optional<ServiceInstance> parse(String key, ByteString value) {
    return ServiceInstance.parse(key, value.toStringUtf8());
  }

  @Override
  public long heapBytes(String key, ServiceInstance instance) {
    long bytes = INSTANCE_BYTES + 2L * (key.length() + instance.address().length());
    for (Map.Entry<String, String> field : instance.metadata().entrySet()) {
      bytes += FIELD_BYTES + 2L * (field.getKey().length() + field.getValue().length());
    }
    return bytes;
  }

  @Override
  public void skipped(FollowedInstances.Skipped entry) {
    listener.skipped();
    LOG.log(
        entry.warn() ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
        "skipping the entry {0}, because {1}",
        entry.key(),
        entry
            .violation()
            .orElse(
                "there is no room for it; remove entries with similar keys, or raise the heap"));
  }

  @Override
  public void full(boolean full) {
    if (!full) {
      LOG.log(System.Logger.Level.INFO, "there is room for all instances of {0} again", service);
    }
  }

  @Override
  public void begin() {
    listing = Optional.of(new TreeMap<>());
  }

  @Override
  public void show(String key, ServiceInstance instance) {
    ServiceInstance before = listing.orElse(instances).put(key, instance);
    changed |= listing.isEmpty() && !instance.equals(before);
  }

  @Override
  public void hide(String key) {
    ServiceInstance before = listing.orElse(instances).remove(key);
    changed |= listing.isEmpty() && before != null;
  }

  @Override
  public void reached(long revision) {
    if (listing.isPresent()) {
      changed |= !listing.get().equals(instances);
      instances = listing.get();
      listing = Optional.empty();
    }
    publish();
  }

  @Override
  public void retained(int now) {
    if (now > 0 && kept == 0) {
      LOG.log(
          System.Logger.Level.WARNING,
          "most instances of {0} have expired at once, so they are kept for a while; check whether"
              + " they can reach the cluster",
          service);
    }
    if (now != kept) {
      kept = now;
      listener.keeping(now);
    }
    publish();
  }

  private void publish() {
    if (changed) {
      changed = false;
      listener.changed(List.copyOf(instances.values()));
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
