package io.kvorum.mvcc;

/**
 * @param reserveBytes the most free disk space that is kept for the store's own work; a small volume keeps less ({@link VolumeBudget}), and 0 keeps none
 * @param verify on in tests: expensive assertions, and each sealed segment is compared with Chronicle's own reading of it
 * @param failPoint called at every durable boundary
 * @param work receives the progress of opening, installing, applying and hashing
 */
public record MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint, WorkListener work) {
  public static final MvccOptions DEFAULT = new MvccOptions(VolumeBudget.LARGE.reserveBytes(), false, FailPoint.NONE);

  public MvccOptions(long reserveBytes, boolean verify, FailPoint failPoint) {
    this(reserveBytes, verify, failPoint, WorkListener.NONE);
  }

  public MvccOptions reportingTo(WorkListener listener) {
    return new MvccOptions(reserveBytes, verify, failPoint, listener);
  }
}
