package io.kvorum.server.standby;

import java.io.IOException;

/** The source has another history than its copy, so following it further would damage the copy. */
public final class DivergedException extends IOException {
  private static final long serialVersionUID = 1L;

  public DivergedException(String reason) {
    super(reason);
  }
}
