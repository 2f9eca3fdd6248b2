package io.kvorum.mvcc;

import java.util.Optional;

/**
 * @param reserveBytes the most free disk space that is kept for the store's own work; a small volume keeps less ({@link VolumeBudget}), and 0 keeps none
 * @param verify on in tests: expensive assertions, and each sealed segment is compared with Chronicle's own reading of it
 * @param failPoint called at every durable boundary
 * @param work receives the progress of opening, installing, applying and hashing
 * @param verifiedAtOpenBytesMax a larger store opens without reading its values
 * @param repairs with it, the store keeps second copies of its metadata and repairs damage; without it, the store only refuses damage
 */
public record MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work, long verifiedAtOpenBytesMax, Optional<RepairSupport> repairs) {
  public static final MvccOptions DEFAULT = new MvccOptions(VolumeBudget.LARGE.reserveBytes(), false, FailPoint.NONE);

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint) {
    this(reserveBytes, verify, failPoint, WorkListener.NONE);
  }

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work) {
    this(reserveBytes, verify, failPoint, work, Long.MAX_VALUE, Optional.empty());
  }

  public MvccOptions verifyingAtOpenUpTo(long bytes) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, bytes, repairs);
  }

  /** Such a store opens without reading its values, because it need not refuse their damage. */
  public MvccOptions repairingWith(RepairSupport support) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, 0, Optional.of(support));
  }

  public MvccOptions reportingTo(WorkListener listener) {
    return new MvccOptions(reserveBytes, verify, failPoint, listener, verifiedAtOpenBytesMax, repairs);
  }
}
