package io.kvorum.server.standby;

import java.io.IOException;

/** The source has another history than its copy, so following it further would damage the copy. */
public final class DivergedException extends IOException {
  private static final long serialVersionUID = 1L;

  public DivergedException(String reason) {
    super(reason);
  }

  /**
   * For evidence that a person may overrule, because the source's keys do not contradict the
   * copy's.
   */
  static DivergedException doubt(String evidence) {
    return new DivergedException(
        evidence
            + ", so it may have been wiped, restored or rolled back; if its data is right, add"
            + " --accept-source to the command that `kvorum standby` prints");
  }
}
