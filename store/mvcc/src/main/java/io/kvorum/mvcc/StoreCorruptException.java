package io.kvorum.mvcc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;

/** A file that the manifest names is missing or damaged. Nothing is cut or guessed: the member must be replaced. */
public final class StoreCorruptException extends IOException {
  private static final long serialVersionUID = 1L;

  public StoreCorruptException(Path file, String what) {
    super(file + ": " + what);
  }

  /** Returns the damage that made an operation fail, if that was the cause. */
  public static Optional<StoreCorruptException> in(RuntimeException failure) {
    return failure.getCause() instanceof StoreCorruptException damage ? Optional.of(damage) : Optional.empty();
  }

  /** For callers that handle only damage. */
  public static void rethrowUnlessIn(RuntimeException failure) {
    if (in(failure).isEmpty()) {
      throw failure;
    }
  }

  /** For callers that cannot throw a checked exception; the message stays the same. */
  public UncheckedIOException unchecked() {
    return new UncheckedIOException(getMessage(), this);
  }
}
