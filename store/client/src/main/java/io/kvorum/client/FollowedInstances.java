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

  /**
   * Receives the instances.
   *
   * @param <V> an instance
   */
  public interface Listener<V> {
    /** Returns the instance in a value, or nothing if the value has another format. */
    Optional<V> parse(String key, ByteString value);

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

  /** Identifies the current listing. Answers to questions about earlier ones are ignored. */
  private int listing;

  /**
   * Creates the listener for a {@link Followed} with the same route and context.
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
  }

  @Override
  public void begin() {
    stopRetaining();
    retention.ifPresent(
        present -> {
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
    String key = pair.getKey().toStringUtf8();
    Optional<V> instance = listener.parse(key, pair.getValue());
    if (retention.isPresent()) {
      retention.get().put(key, instance, pair.getLease() != 0);
    } else {
      instance.ifPresentOrElse(found -> listener.show(key, found), () -> listener.hide(key));
    }
  }

  @Override
  public void delete(ByteString key) {
    delete(key, 0);
  }

  @Override
  public void delete(ByteString key, long revision) {
    retention.ifPresentOrElse(
        present -> present.delete(key.toStringUtf8(), revision, System.nanoTime()),
        () -> listener.hide(key.toStringUtf8()));
  }

  @Override
  public void reached(long revision) {
    retention.ifPresent(ExpiryRetention::endBatch);
    listener.reached(revision);
    retention.filter(ExpiryRetention::isWaiting).ifPresent(this::proceed);
  }

  private void proceed(ExpiryRetention<V> present) {
    if (!asking) {
      present
          .question()
          .ifPresent(
              question -> {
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
        .whenComplete(
            (response, failure) ->
                context.execute(
                    () -> {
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
