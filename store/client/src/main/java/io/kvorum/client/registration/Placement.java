package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Compares an instance's keys with what its registrant wants to store.
 *
 * @param value the value that the instance registers, before any override
 */
record Placement(InstanceKeys keys, InstanceState state, ByteString value, LeaseIds ids) {
  boolean isDrained() {
    return state.override().drained();
  }

  /** Returns the value for the key that should hold the entry. */
  ByteString wantedValue() {
    ByteString effective = state.override().applyWeight(value);
    return isDrained() ? EntryValues.hide(effective) : effective;
  }

  private KeyValue target() {
    return isDrained() ? state.drainedPair() : state.entryPair();
  }

  /** Whether the entry is where it should be, with the wanted value and this lease. */
  boolean isStored(long lease) {
    return target().getLease() == lease && target().getValue().equals(wantedValue());
  }

  /** Whether one of the instance's keys is attached to the lease. */
  boolean isAttached(long lease) {
    return state.entryPair().getLease() == lease || state.drainedPair().getLease() == lease;
  }

  /**
   * Returns the changes that store the entry under this lease, and remove it from the other key.
   */
  List<RequestOp> changes(long lease) {
    List<RequestOp> changes = new ArrayList<>();
    if (!isStored(lease)) {
      changes.add(
          InstanceKeys.put(isDrained() ? keys.drained() : keys.entry(), wantedValue(), lease));
    }
    // A put of the entry always deletes the other key. A user who could not obey a drain is thus
    // refused now, before the entry's lease tells administrators otherwise.
    boolean mustDelete = !changes.isEmpty() || InstanceState.exists(state.drainedPair());
    if (isDrained() ? isOurs(state.entryPair()) : mustDelete) {
      changes.add(InstanceKeys.delete(isDrained() ? keys.entry() : keys.drained()));
    }
    return changes;
  }

  /** Returns the deletions of what is left of the instance after its lease has been revoked. */
  List<RequestOp> leftovers() {
    return deletions(this::isOurs);
  }

  /** Returns the deletions of all entries that name this instance, whatever their lease. */
  List<RequestOp> leftoversOfAnyProcess() {
    return deletions(pair -> InstanceState.isOccupied(pair) && namesInstance(pair));
  }

  private List<RequestOp> deletions(Predicate<KeyValue> wanted) {
    return List.of(state.entryPair(), state.drainedPair()).stream()
        .filter(wanted)
        .map(pair -> InstanceKeys.delete(pair.getKey()))
        .toList();
  }

  /** Returns what somebody else has done to an entry that was stored under this lease. */
  Optional<Reason> damage(Lease lease) {
    if (!lease.isConfirmed() || isStored(lease.id)) {
      return Optional.empty();
    }
    if (!InstanceState.isOccupied(target())) {
      return leftovers().isEmpty() ? Optional.of(Reason.ENTRY_LOST) : Optional.empty();
    }
    if (!isOurs(target())) {
      return Optional.of(Reason.ENTRY_TAKEN);
    }
    boolean edited =
        target().getLease() != lease.id
            || lease.stored.filter(stored -> !stored.equals(target().getValue())).isPresent();
    return edited ? Optional.of(Reason.ENTRY_CHANGED) : Optional.empty();
  }

  /** A put without a lease detaches the key from ours, but it may still name this instance. */
  private boolean isOurs(KeyValue pair) {
    if (!InstanceState.isOccupied(pair)) {
      return false;
    }
    return pair.getLease() == 0 ? namesInstance(pair) : ids.isOwn(pair.getLease());
  }

  private boolean namesInstance(KeyValue pair) {
    ByteString theirs = EntryValues.reveal(pair.getValue());
    return theirs.equals(value)
        || (address(value).isPresent() && address(value).equals(address(theirs)));
  }

  private static Optional<String> address(ByteString entry) {
    return EntryValues.parse(entry).map(ServiceEntry::address);
  }
}
