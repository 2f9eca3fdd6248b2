package io.kvorum.mvcc;

import io.kvorum.files.FailPoint;
import io.kvorum.files.WriteGuard;
import java.util.Optional;

/**
 * @param reserveBytes the most free disk space that is kept for the store's own work; a small volume keeps less ({@link VolumeBudget}), and 0 keeps none
 * @param verify on in tests: expensive assertions, and each sealed segment is compared with Chronicle's own reading of it
 * @param failPoint called at every durable boundary
 * @param work receives the progress of opening, installing, applying and hashing
 * @param verifiedAtOpenBytesMax a larger store opens without reading its values
 * @param repairs with it, the store keeps second copies of its metadata and repairs damage; without it, the store only refuses damage
 * @param guard called before the store changes its directory, and before it takes a missing file for damage
 */
public record MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work, long verifiedAtOpenBytesMax, Optional<RepairSupport> repairs, WriteGuard guard) {
  public static final MvccOptions DEFAULT = new MvccOptions(VolumeBudget.LARGE.reserveBytes(), false, FailPoint.NONE);

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint) {
    this(reserveBytes, verify, failPoint, WorkListener.NONE);
  }

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work) {
    this(reserveBytes, verify, failPoint, work, Long.MAX_VALUE, Optional.empty(), WriteGuard.NONE);
  }

  public MvccOptions verifyingAtOpenUpTo(long bytes) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, bytes, repairs, guard);
  }

  /** Such a store opens without reading its values, because it need not refuse their damage. */
  public MvccOptions repairingWith(RepairSupport support) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, 0, Optional.of(support), guard);
  }

  public MvccOptions reportingTo(WorkListener listener) {
    return new MvccOptions(reserveBytes, verify, failPoint, listener, verifiedAtOpenBytesMax, repairs, guard);
  }

  public MvccOptions guardedBy(WriteGuard newGuard) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, verifiedAtOpenBytesMax, repairs, newGuard);
  }
}
