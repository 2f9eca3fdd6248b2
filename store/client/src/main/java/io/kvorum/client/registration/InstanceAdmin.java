package io.kvorum.client.registration;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * Drains and restores instances, and changes their weights. It does not need the registrant's help.
 *
 * <ol>
 *   <li>It reads the instance's keys, and refuses a change that cannot work.
 *   <li>For a new drain or weight, it grants the lease that limits the override's lifetime.
 *   <li>One transaction stores the override and moves or edits the entry, which keeps its lease. If
 *       a key has changed since the read, the procedure starts again.
 *   <li>If a drained instance had no entry, that transaction also puts a tombstone, which is now
 *       deleted. The previous override's lease is revoked. If the process dies before either, both
 *       expire, and no consumer takes them for an instance.
 * </ol>
 *
 * <p>The methods throw what the {@link BlockingCalls} throw.
 */
public final class InstanceAdmin {
  /** How long an override outlives its instance by default. */
  public static final Duration RETENTION = Duration.ofHours(24);

  /** The largest weight, which is that of an SRV record. */
  public static final int WEIGHT_MAX = 65_535;

  private static final Duration RETENTION_MIN = Duration.ofSeconds(5);
  private static final Duration RETENTION_MAX = Duration.ofDays(365);
  private static final int REASON_CHARS_MAX = 256;
  private static final int ATTEMPTS_MAX = 10;

  /** Why nothing was changed. */
  public enum Refusal {
    /** The instance has neither an entry nor an override. */
    NOT_REGISTERED("it is not registered"),

    /** The key holds something else. */
    NOT_AN_ENTRY("its value is not the entry of an instance"),

    /** See {@link InstanceState#obeysOverrides}. */
    IGNORES_OVERRIDES(
        "its registrant does not know of drains and may register it again at any time: it is"
            + " Go's endpoints manager, or a user without permission for the service's prefix"),

    /** Go's endpoints manager allows metadata of any type, and a weight needs room in it. */
    NO_PLACE_FOR_WEIGHT(
        "its metadata is not a JSON object or is at its limit, so it cannot have a weight"),

    /** Every attempt has met another change. */
    KEEPS_CHANGING("its keys keep changing; try again");

    private final String text;

    Refusal(String text) {
      this.text = text;
    }

    /** Returns the reason as a clause about the instance. */
    public String text() {
      return text;
    }
  }

  /**
   * The result of a change.
   *
   * @param refusal empty if the instance is now as requested
   * @param state the instance afterwards
   */
  public record Result(Optional<Refusal> refusal, InstanceState state) {}

  /**
   * What one attempt wants.
   *
   * @param hidden whether the entry belongs in the key for drained entries
   * @param announced whether consumers must see an event even if there is no entry
   */
  private record Goal(InstanceOverride override, boolean hidden, boolean announced) {}

  private final BlockingCalls calls;
  private final Duration retention;
  private final RandomGenerator random;

  /**
   * Creates an administrator.
   *
   * @param retention how long a drain or weight outlives its instance; from 5 seconds to a year
   * @throws IllegalArgumentException for another retention
   */
  public InstanceAdmin(BlockingCalls calls, Duration retention, RandomGenerator random) {
    if (retention.compareTo(RETENTION_MIN) < 0 || retention.compareTo(RETENTION_MAX) > 0) {
      throw new IllegalArgumentException("the retention must be from 5 seconds to 365 days");
    }
    this.calls = calls;
    this.retention = retention;
    this.random = random;
  }

  /** Returns the current state of an instance. */
  public InstanceState read(ByteString key) {
    InstanceKeys keys = new InstanceKeys(key);
    RangeResponse found = calls.read(KVGrpc.getRangeMethod(), keys.read(Access.ALL_KEYS));
    return new InstanceState(keys, found.getHeader().getRevision(), found.getKvsList());
  }

  /**
   * Hides an instance from all consumers until it is restored.
   *
   * @param reason a note for other administrators, of up to 256 characters
   * @param force also drains an instance that is not registered, or whose registrant may undo it
   * @throws IllegalArgumentException if the reason is too long
   */
  public Result drain(ByteString key, String reason, boolean force) {
    if (reason.length() > REASON_CHARS_MAX) {
      throw new IllegalArgumentException(
          "the reason must have at most " + REASON_CHARS_MAX + " characters");
    }
    return change(
        key,
        true,
        state -> {
          boolean undone =
              state.status() == InstanceState.Status.SERVING
                  && state.entryPair().getLease() != 0
                  && !state.obeysOverrides();
          return force
              ? Optional.empty()
              : undone ? Optional.of(Refusal.IGNORES_OVERRIDES) : unknown(state);
        },
        state -> new Goal(state.override().withDrain(true, reason), true, true));
  }

  /** Ends a drain. Consumers find the instance at once if it is running and ready. */
  public Result restore(ByteString key) {
    return change(
        key,
        false,
        InstanceAdmin::unknown,
        state -> new Goal(state.override().withDrain(false, ""), false, false));
  }

  /**
   * Replaces the weight that an instance has registered.
   *
   * @throws IllegalArgumentException unless the weight is from 1 to {@value #WEIGHT_MAX}
   */
  public Result setWeight(ByteString key, int weight) {
    if (weight < 1 || weight > WEIGHT_MAX) {
      // An SRV record with weight 0 still gets some traffic, and the Java library reads 0 as 1.
      throw new IllegalArgumentException(
          "the weight must be from 1 to "
              + WEIGHT_MAX
              + "; to stop all traffic, drain the instance");
    }
    return change(
        key,
        true,
        state ->
            entryValue(state)
                    .filter(entry ->
                        EntryValues.withWeight(entry, new JsonPrimitive(Integer.toString(weight)))
                            .isEmpty())
                    .isPresent()
                ? Optional.of(Refusal.NO_PLACE_FOR_WEIGHT)
                : unknown(state),
        state -> {
          JsonElement registered =
              state.weightOverride().isPresent()
                  ? state.override().registeredWeight()
                  : entryValue(state).map(EntryValues::weight).orElse(JsonNull.INSTANCE);
          return inPlace(state, state.override().withWeight(OptionalInt.of(weight), registered));
        });
  }

  /** Returns to the weight that the instance has registered. */
  public Result resetWeight(ByteString key) {
    return change(
        key,
        false,
        InstanceAdmin::unknown,
        state ->
            inPlace(state, state.override().withWeight(OptionalInt.empty(), JsonNull.INSTANCE)));
  }

  private static Goal inPlace(InstanceState state, InstanceOverride override) {
    return new Goal(override, state.status() == InstanceState.Status.DRAINED, false);
  }

  private static Optional<Refusal> unknown(InstanceState state) {
    return state.pair().isEmpty() && !InstanceState.exists(state.overridePair())
        ? Optional.of(Refusal.NOT_REGISTERED)
        : Optional.empty();
  }

  private static Optional<ByteString> entryValue(InstanceState state) {
    return state
        .entry()
        .flatMap(valid -> state.pair())
        .map(pair -> EntryValues.reveal(pair.getValue()));
  }

  private Result change(
      ByteString key,
      boolean needsLease,
      Function<InstanceState, Optional<Refusal>> check,
      Function<InstanceState, Goal> plan) {
    InstanceKeys keys = new InstanceKeys(key);
    InstanceState state = read(key);
    Refusal refusal = Refusal.KEEPS_CHANGING;
    long granted = 0;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      Optional<Refusal> obstacle =
          state.status() == InstanceState.Status.INVALID
                  || !InstanceKeys.containing(key).equals(keys)
              ? Optional.of(Refusal.NOT_AN_ENTRY)
              : check.apply(state);
      if (obstacle.isPresent()) {
        refusal = obstacle.get();
        break;
      }
      if (needsLease && granted == 0) {
        granted = grant(keys);
      }
      long previous = state.overridePair().getLease();
      List<RequestOp> changes =
          changes(keys, state, plan.apply(state), needsLease ? granted : previous);
      TxnResponse response = commit(keys, state, changes, granted);
      state = keys.stateAfter(response);
      if (response.getSucceeded()) {
        return new Result(Optional.empty(), tidy(keys, state, previous));
      }
    }
    release(keys, granted);
    return new Result(Optional.of(refusal), state);
  }

  private static List<RequestOp> changes(
      InstanceKeys keys, InstanceState state, Goal goal, long overrideLease) {
    List<RequestOp> changes = new ArrayList<>();
    if (!goal.override().isEmpty()) {
      changes.add(InstanceKeys.put(keys.override(), goal.override().toValue(), overrideLease));
    } else if (InstanceState.exists(state.overridePair())) {
      changes.add(InstanceKeys.delete(keys.override()));
    }
    Optional<ByteString> entry = entryValue(state);
    if (entry.isEmpty()) {
      if (goal.announced()) {
        changes.add(InstanceKeys.put(keys.entry(), EntryValues.TOMBSTONE, overrideLease));
      } else if (!goal.hidden() && InstanceState.exists(state.drainedPair())) {
        changes.add(InstanceKeys.delete(keys.drained()));
      }
      return changes;
    }
    ByteString value = goal.override().applyWeight(entry.get());
    if (state.weightOverride().isPresent() && goal.override().weight().isEmpty()) {
      value = EntryValues.withWeight(value, state.override().registeredWeight()).orElse(value);
    }
    KeyValue target = goal.hidden() ? state.drainedPair() : state.entryPair();
    KeyValue other = goal.hidden() ? state.entryPair() : state.drainedPair();
    ByteString stored = goal.hidden() ? EntryValues.hide(value) : value;
    long lease = state.pair().orElseThrow().getLease();
    if (!target.getValue().equals(stored) || target.getLease() != lease) {
      changes.add(InstanceKeys.put(goal.hidden() ? keys.drained() : keys.entry(), stored, lease));
    }
    if (InstanceState.exists(other)) {
      changes.add(InstanceKeys.delete(other.getKey()));
    }
    return changes;
  }

  private long grant(InstanceKeys keys) {
    long id = new LeaseIds(keys.override(), random).next(true);
    calls.write(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(retention.toSeconds()).build());
    return id;
  }

  private TxnResponse commit(
      InstanceKeys keys, InstanceState state, List<RequestOp> changes, long granted) {
    try {
      return calls.write(KVGrpc.getTxnMethod(), keys.commit(Access.ALL_KEYS, state, changes));
    } catch (StatusRuntimeException failure) {
      // After any other failure, the override may have been stored with this lease.
      if (Calls.isRefusal(failure.getStatus())) {
        release(keys, granted);
      }
      throw failure;
    }
  }

  /** Removes what the change has made unnecessary. The change stands even if that fails. */
  private InstanceState tidy(InstanceKeys keys, InstanceState state, long previousLease) {
    if (state.entryPair().getValue().equals(EntryValues.TOMBSTONE)) {
      attempt(() ->
          calls.write(
              KVGrpc.getTxnMethod(),
              keys.commit(Access.ONE_KEY, state, List.of(InstanceKeys.delete(keys.entry())))));
    }
    if (previousLease != state.overridePair().getLease()) {
      release(keys, previousLease);
    }
    return state;
  }

  /** Revokes a lease only if it was granted for this override, so that no other key has it. */
  private void release(InstanceKeys keys, long lease) {
    if (LeaseIds.isMarked(keys.override(), lease)) {
      attempt(() ->
          calls.write(
              LeaseGrpc.getLeaseRevokeMethod(),
              LeaseRevokeRequest.newBuilder().setID(lease).build()));
    }
  }

  private static void attempt(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException failure) {
      // What the call would have removed expires with its lease.
    }
  }
}
