package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.ListExpiriesRequest;
import io.kvorum.protocol.v1.ListExpiriesResponse;
import io.kvorum.protocol.v1.RevisionRange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Turns the pairs of a {@link Followed} into the instances of services. As an option, it keeps the
 * last known instances when most of a service expires at once; see {@link ExpiryRetention}.
 *
 * <p>It skips entries beyond the {@link EntryLimits}, and holds no more than an {@link
 * InstanceBudget} allows. It cannot remember what did not fit, so it asks for a new listing when
 * room has been freed: at once if half of the budget is free, and otherwise at most every {@value
 * #LISTING_SECONDS} seconds. That waits while expired instances are kept.
 *
 * <p>It asks the cluster one question about expiries at a time, and waits {@value #ANSWER_SECONDS}
 * seconds for the answer. So a deletion is delayed by twice that at most. A new listing ends all
 * retention, because it hides the events that led to it. All methods and the listener run in the
 * synchronization context.
 *
 * @param <V> an instance
 */
public final class FollowedInstances<V> implements Followed.Listener {
  /** The longest period for which expired instances can be kept. */
  public static final Duration KEEP_MAX = Duration.ofHours(24);

  private static final long ANSWER_SECONDS = 2;
  private static final long RETRY_MILLIS = 100;
  private static final long LISTING_SECONDS = 30;
  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int HEAP_SHARE = 8;
  private static final int INSTANCE_BYTES = 1_024;

  /**
   * An entry that consumers do not get.
   *
   * @param key the start of its key, in printable characters
   * @param violation the limit that it exceeds, or nothing if there was no room for it
   * @param warn true at most once a minute for each of these two causes
   */
  public record Skipped(String key, Optional<String> violation, boolean warn) {}

  /**
   * Receives the instances.
   *
   * @param <V> an instance
   */
  public interface Listener<V> {
    /** Returns the instance in a value, or nothing if the value has another format. */
    Optional<V> parse(String key, ByteString value);

    /** Returns an estimate of the heap that an instance and its key take. */
    default long heapBytes(String key, V instance) {
      return INSTANCE_BYTES;
    }

    /** An entry was skipped or evicted. */
    default void skipped(Skipped entry) {}

    /** Called when instances begin to lack room, and when a listing has found room for all. */
    default void full(boolean full) {}

    /** A new listing begins. The instances that are shown from now on replace all others. */
    void begin();

    /** Adds or replaces an instance. */
    void show(String key, V instance);

    /** Removes an instance, if it is there. */
    void hide(String key);

    /** A listing or a batch of changes is complete as of this revision. */
    void reached(long revision);

    /**
     * The retention has shown or hidden instances, possibly outside a batch.
     *
     * @param kept how many expired instances are shown now
     */
    void retained(int kept);

    /** See {@link Followed.Listener#following}. */
    void following();

    /** See {@link Followed.Listener#compacted}. */
    default void compacted(long compactRevision) {}

    /** See {@link Followed.Listener#failed}. */
    void failed(Status reason);
  }

  private final Route route;
  private final SynchronizationContext context;
  private final ScheduledExecutorService timer;
  private final Listener<V> listener;
  private final Optional<ExpiryRetention<V>> retention;
  private Optional<ScheduledHandle> tick = Optional.empty();
  private boolean asking;

  private final InstanceBudget budget;
  private Runnable listAgain = () -> {};
  private Optional<ScheduledHandle> roomCheck = Optional.empty();
  private boolean full;

  /** Whether an instance has been evicted since the listing began, and room was freed after it. */
  private boolean evicted;

  private boolean freed;
  private long listedNanos;
  private long violationWarnedNanos = System.nanoTime() - WARNING_NANOS;
  private long evictionWarnedNanos = violationWarnedNanos;

  /** Identifies the current listing. Answers to questions about earlier ones are ignored. */
  private int listing;

  /**
   * Creates the listener for a {@link Followed} with the same route and context. Its instances may
   * take an eighth of the heap.
   *
   * @param keepExpired how long expired instances are kept; zero for not at all
   * @throws IllegalArgumentException if that is negative or above {@link #KEEP_MAX}
   */
  public FollowedInstances(
      Duration keepExpired,
      Route route,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      Listener<V> listener) {
    this(
        keepExpired,
        Runtime.getRuntime().maxMemory() / HEAP_SHARE,
        route,
        context,
        timer,
        listener);
  }

  /** Creates a listener whose instances may take so many bytes. */
  public FollowedInstances(
      Duration keepExpired,
      long budgetBytes,
      Route route,
      SynchronizationContext context,
      ScheduledExecutorService timer,
      Listener<V> listener) {
    this.budget = new InstanceBudget(budgetBytes);
    this.route = route;
    this.context = context;
    this.timer = timer;
    this.listener = listener;
    this.retention =
        checked(keepExpired).isZero()
            ? Optional.empty()
            : Optional.of(new ExpiryRetention<>(keepExpired, new ListenerView()));
  }

  /**
   * Returns the period for which expired instances are to be kept.
   *
   * @throws IllegalArgumentException if it is negative or above {@link #KEEP_MAX}
   */
  public static Duration checked(Duration keepExpired) {
    if (keepExpired.isNegative() || keepExpired.compareTo(KEEP_MAX) > 0) {
      throw new IllegalArgumentException("keep-expired must be from 0 to 24h");
    }
    return keepExpired;
  }

  /**
   * Parses that period in Go's syntax.
   *
   * @throws IllegalArgumentException if it is malformed or out of range
   */
  public static Duration parseKeepExpired(String text) {
    try {
      return checked(GoValues.duration(text));
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "keep-expired=" + text + " is not a duration from 0 to 24h, such as 5m", invalid);
    }
  }

  private final class ListenerView implements ExpiryRetention.View<V> {
    @Override
    public void show(String key, V instance) {
      listener.show(key, instance);
    }

    @Override
    public void hide(String key) {
      listener.hide(key);
    }

    @Override
    public void released(String key) {
      release(key);
    }
  }

  @Override
  public void started(Runnable listAgain) {
    this.listAgain = listAgain;
  }

  @Override
  public void begin() {
    stopRetaining();
    stopCheckingRoom();
    budget.clear();
    evicted = false;
    freed = false;
    listedNanos = System.nanoTime();
    retention.ifPresent(present -> {
      boolean wasWaiting = present.isWaiting();
      present.reset();
      if (wasWaiting) {
        listener.retained(0);
      }
    });
    listener.begin();
  }

  @Override
  public void put(KeyValue pair) {
    if (pair.getKey().size() > EntryLimits.KEY_BYTES_MAX) {
      reportViolation(pair);
      return;
    }
    String key = pair.getKey().toStringUtf8();
    Optional<V> instance =
        pair.getValue().size() > EntryLimits.VALUE_BYTES_MAX
            ? Optional.empty()
            : listener.parse(key, pair.getValue());
    if (instance.isEmpty()) {
      reportViolation(pair);
      drop(key);
      return;
    }
    long before = budget.usedBytes();
    List<String> victims = budget.put(key, listener.heapBytes(key, instance.get()));
    freed |= evicted && victims.isEmpty() && budget.usedBytes() < before;
    victims.forEach(this::evict);
    if (!victims.contains(key)) {
      retention.ifPresentOrElse(
          present -> present.put(key, instance, pair.getLease() != 0),
          () -> listener.show(key, instance.get()));
    }
  }

  private void reportViolation(KeyValue pair) {
    Optional<String> violation = EntryLimits.violation(pair.getKey(), pair.getValue());
    if (violation.isPresent()) {
      boolean warn = System.nanoTime() - violationWarnedNanos >= WARNING_NANOS;
      violationWarnedNanos = warn ? System.nanoTime() : violationWarnedNanos;
      listener.skipped(new Skipped(EntryLimits.printable(pair.getKey()), violation, warn));
    }
  }

  private void evict(String key) {
    evicted = true;
    drop(key);
    boolean warn = System.nanoTime() - evictionWarnedNanos >= WARNING_NANOS;
    evictionWarnedNanos = warn ? System.nanoTime() : evictionWarnedNanos;
    String printable = EntryLimits.printable(ByteString.copyFromUtf8(key));
    listener.skipped(new Skipped(printable, Optional.empty(), warn));
  }

  private void drop(String key) {
    if (retention.isPresent()) {
      retention.get().put(key, Optional.empty(), false);
    } else {
      listener.hide(key);
      release(key);
    }
  }

  private void release(String key) {
    long before = budget.usedBytes();
    budget.remove(key);
    freed |= evicted && budget.usedBytes() < before;
  }

  @Override
  public void delete(ByteString key) {
    delete(key, 0);
  }

  @Override
  public void delete(ByteString key, long revision) {
    if (key.size() <= EntryLimits.KEY_BYTES_MAX) {
      retention.ifPresentOrElse(
          present -> present.delete(key.toStringUtf8(), revision, System.nanoTime()),
          () -> drop(key.toStringUtf8()));
    }
  }

  @Override
  public void reached(long revision) {
    retention.ifPresent(ExpiryRetention::endBatch);
    if (full != evicted) {
      full = evicted;
      listener.full(full);
    }
    if (full && roomCheck.isEmpty()) {
      checkRoomLater();
    }
    listener.reached(revision);
    retention.filter(ExpiryRetention::isWaiting).ifPresent(this::proceed);
  }

  private void checkRoomLater() {
    roomCheck = Optional.of(context.schedule(this::checkRoom, 1, TimeUnit.SECONDS, timer));
  }

  private void checkRoom() {
    checkRoomLater();
    boolean due =
        budget.isHalfFree()
            || System.nanoTime() - listedNanos >= TimeUnit.SECONDS.toNanos(LISTING_SECONDS);
    if (freed && due && retention.filter(present -> present.kept() > 0).isEmpty()) {
      listAgain.run();
    }
  }

  private void stopCheckingRoom() {
    roomCheck.ifPresent(ScheduledHandle::cancel);
    roomCheck = Optional.empty();
  }

  private void proceed(ExpiryRetention<V> present) {
    if (!asking) {
      present
          .question()
          .ifPresent(question -> {
            asking = true;
            ask(question, System.nanoTime() + TimeUnit.SECONDS.toNanos(ANSWER_SECONDS));
          });
    }
    if (tick.isEmpty() && present.isWaiting()) {
      tick = Optional.of(context.schedule(() -> tick(present), 1, TimeUnit.SECONDS, timer));
    }
    listener.retained(present.kept());
  }

  private void tick(ExpiryRetention<V> present) {
    tick = Optional.empty();
    present.advance(System.nanoTime());
    proceed(present);
  }

  private void ask(RevisionRange question, long deadlineNanos) {
    int mine = listing;
    ListExpiriesRequest request =
        ListExpiriesRequest.newBuilder()
            .setFirstRevision(question.getFirst())
            .setLastRevision(question.getLast())
            .build();
    Calls.unary(
            route.channel(),
            LeasesGrpc.getListExpiriesMethod(),
            request,
            deadlineNanos - System.nanoTime())
        .whenComplete((response, failure) ->
            context.execute(() -> {
              if (mine == listing) {
                answered(question, deadlineNanos, response, failure);
              }
            }));
  }

  /**
   * A member that lags behind the watch, or that has failed, is asked again while there is time.
   */
  private void answered(
      RevisionRange question,
      long deadlineNanos,
      ListExpiriesResponse response,
      Throwable failure) {
    boolean incomplete =
        failure == null
            ? response.getHeader().getRevision() < question.getLast()
            : Calls.isTemporary(Status.fromThrowable(failure));
    if (incomplete
        && deadlineNanos - System.nanoTime() > TimeUnit.MILLISECONDS.toNanos(2 * RETRY_MILLIS)) {
      int mine = listing;
      Runnable again =
          () -> {
            if (mine == listing) {
              ask(question, deadlineNanos);
            }
          };
      context.schedule(again, RETRY_MILLIS, TimeUnit.MILLISECONDS, timer);
      return;
    }
    asking = false;
    ExpiryRetention<V> present = retention.orElseThrow();
    present.answer(
        question, failure == null ? response.getExpiriesList() : List.of(), System.nanoTime());
    proceed(present);
  }

  @Override
  public void following() {
    listener.following();
  }

  @Override
  public void compacted(long compactRevision) {
    listener.compacted(compactRevision);
  }

  @Override
  public void failed(Status reason) {
    listener.failed(reason);
  }

  @Override
  public void closed() {
    stopCheckingRoom();
    stopRetaining();
  }

  private void stopRetaining() {
    listing++;
    asking = false;
    tick.ifPresent(ScheduledHandle::cancel);
    tick = Optional.empty();
  }

  /** Returns whether the key is deleted in the cluster, although its instance may be shown. */
  public boolean isDeleted(String key) {
    return retention.isPresent() && retention.get().isMissing(key);
  }

  /** Returns for how much longer a deleted key's instance is kept at most, if it is kept. */
  public Optional<Duration> keptFor(String key) {
    return retention.flatMap(present -> present.keptFor(key, System.nanoTime()));
  }
}
