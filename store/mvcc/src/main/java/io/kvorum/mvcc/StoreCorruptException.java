package io.kvorum.mvcc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** A file that the manifest names is missing or damaged. Nothing is cut or guessed. */
public final class StoreCorruptException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Path file;
  private final String what;

  public StoreCorruptException(Path file, String what) {
    super(file + ": " + what);
    this.file = file;
    this.what = what;
  }

  public Path file() {
    return file;
  }

  /** Returns the message without the name of the file. */
  public String what() {
    return what;
  }

  /** Returns the damage that made an operation fail, if the failure or its cause is one. A {@link CompletionException} is unwrapped first. */
  public static Optional<StoreCorruptException> in(Throwable failure) {
    Throwable thrown = failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    for (Throwable cause : new Throwable[] {thrown, thrown.getCause()}) {
      if (cause instanceof StoreCorruptException damage) {
        return Optional.of(damage);
      }
    }
    return Optional.empty();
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
