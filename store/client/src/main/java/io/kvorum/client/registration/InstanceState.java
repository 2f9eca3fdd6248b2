package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** What the store holds about one instance at one revision. It is immutable. */
public final class InstanceState {
  /** What consumers see of an instance. */
  public enum Status {
    /** Consumers find the instance. */
    SERVING,

    /** Consumers do not find the instance until it is restored. */
    DRAINED,

    /** The instance is not registered. It may still have a weight for when it returns. */
    ABSENT,

    /** The value of the key is not an entry, or it exceeds a limit, so consumers ignore it. */
    INVALID
  }

  private final InstanceKeys keys;
  private final long revision;
  private final KeyValue entryPair;
  private final KeyValue drainedPair;
  private final KeyValue overridePair;
  private final InstanceOverride override;
  private final Optional<ServiceEntry> visibleEntry;

  /** Takes the instance's keys from the pairs. A missing key is a default {@code KeyValue}. */
  InstanceState(InstanceKeys keys, long revision, List<KeyValue> pairs) {
    this.keys = keys;
    this.revision = revision;
    this.entryPair = find(pairs, keys.entry());
    this.drainedPair = find(pairs, keys.drained());
    this.overridePair = find(pairs, keys.override());
    this.override = InstanceOverride.parse(overridePair.getValue());
    this.visibleEntry = parse(entryPair.getValue());
  }

  private Optional<ServiceEntry> parse(ByteString value) {
    return key().size() > EntryLimits.KEY_BYTES_MAX ? Optional.empty() : EntryValues.parse(value);
  }

  private static KeyValue find(List<KeyValue> pairs, ByteString key) {
    return pairs.stream()
        .filter(pair -> pair.getKey().equals(key))
        .findFirst()
        .orElse(KeyValue.getDefaultInstance());
  }

  static boolean exists(KeyValue pair) {
    return !pair.getKey().isEmpty();
  }

  /** Whether the key exists and is not a tombstone. */
  static boolean isOccupied(KeyValue pair) {
    return exists(pair) && !pair.getValue().equals(EntryValues.TOMBSTONE);
  }

  /** Returns the key that consumers read. */
  public ByteString key() {
    return keys.entry();
  }

  /** Returns the store's revision at which this state was read. */
  public long revision() {
    return revision;
  }

  /** Returns what consumers see. */
  public Status status() {
    if (isOccupied(entryPair)) {
      return visibleEntry.isPresent() ? Status.SERVING : Status.INVALID;
    }
    return exists(drainedPair) || override.drained() ? Status.DRAINED : Status.ABSENT;
  }

  /**
   * Returns the entry with its effective weight. A drained instance has one while it is running and
   * ready.
   */
  public Optional<ServiceEntry> entry() {
    return isOccupied(entryPair) ? visibleEntry : parse(EntryValues.reveal(drainedPair.getValue()));
  }

  /** Returns the {@linkplain EntryLimits limit} because of which consumers skip the instance. */
  public Optional<String> violation() {
    return entry().isPresent()
        ? Optional.empty()
        : EntryLimits.violation(
            key(), EntryValues.reveal(pair().map(KeyValue::getValue).orElse(ByteString.EMPTY)));
  }

  /** Returns the key for display. One that exceeds its limit is cut off. */
  public ByteString shownKey() {
    return key().substring(0, Math.min(key().size(), EntryLimits.KEY_BYTES_MAX));
  }

  /**
   * Returns the pair that holds the entry, whether that is drained or not, or the invalid value.
   */
  public Optional<KeyValue> pair() {
    return Optional.of(isOccupied(entryPair) ? entryPair : drainedPair)
        .filter(InstanceState::exists);
  }

  /** Whether a drain is stored, also if the registrant ignores it and the instance is serving. */
  public boolean isDrainRequested() {
    return override.drained();
  }

  /** Returns why the instance was drained, or the empty string. */
  public String drainReason() {
    return override.reason();
  }

  /** Returns the weight that replaces the one that the instance registers. */
  public OptionalInt weightOverride() {
    return override.weight();
  }

  /**
   * Whether the program that has registered the instance keeps a drain and a weight when it writes
   * the entry again. Go's endpoints manager does not.
   */
  public boolean obeysOverrides() {
    return pair().filter(pair -> LeaseIds.isMarked(key(), pair.getLease())).isPresent();
  }

  KeyValue entryPair() {
    return entryPair;
  }

  KeyValue drainedPair() {
    return drainedPair;
  }

  KeyValue overridePair() {
    return overridePair;
  }

  InstanceOverride override() {
    return override;
  }
}
