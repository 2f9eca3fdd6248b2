package io.kvorum.mvcc;

/**
 * @param reserveBytes the most free disk space that is kept for the store's own work; a small volume keeps less ({@link VolumeBudget}), and 0 keeps none
 * @param verify on in tests: expensive assertions, and each sealed segment is compared with Chronicle's own reading of it
 * @param failPoint called at every durable boundary
 * @param work receives the progress of opening, installing, applying and hashing
 * @param verifiedAtOpenBytesMax a larger store opens without reading its values, unless it has found damage before
 */
public record MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work, long verifiedAtOpenBytesMax) {
  public static final MvccOptions DEFAULT = new MvccOptions(VolumeBudget.LARGE.reserveBytes(), false, FailPoint.NONE);

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint) {
    this(reserveBytes, verify, failPoint, WorkListener.NONE);
  }

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work) {
    this(reserveBytes, verify, failPoint, work, Long.MAX_VALUE);
  }

  public MvccOptions verifyingAtOpenUpTo(long bytes) {
    return new MvccOptions(reserveBytes, verify, failPoint, work, bytes);
  }

  public MvccOptions reportingTo(WorkListener listener) {
    return new MvccOptions(reserveBytes, verify, failPoint, listener, verifiedAtOpenBytesMax);
  }
}
