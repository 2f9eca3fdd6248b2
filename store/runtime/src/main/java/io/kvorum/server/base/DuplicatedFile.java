package io.kvorum.server.base;

import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A small file that no peer can supply, with a second copy in {@code FILE.copy}. An intact original
 * always counts, because it is written first, and because versions before 0.5.0 write only that.
 */
public final class DuplicatedFile {
  /** A larger file counts as damaged. */
  private static final int BYTES_MAX = 1 << 20;

  private final Path original;
  private final Path copy;
  private final Predicate<byte[]> intact;

  /** The predicate verifies the checksum of the file's content. */
  public DuplicatedFile(Path original, Predicate<byte[]> intact) {
    this.original = original;
    this.copy = original.resolveSibling(original.getFileName() + ".copy");
    this.intact = intact;
  }

  /** Whether the original or the copy exists, intact or not. */
  public boolean exists() throws IOException {
    return CheckedFiles.exists(original) || CheckedFiles.exists(copy);
  }

  /** Returns the intact content, if either file has it. It changes nothing. */
  public Optional<byte[]> read() throws IOException {
    Optional<byte[]> content = read(original);
    return content.isPresent() ? content : read(copy);
  }

  private Optional<byte[]> read(Path file) throws IOException {
    try {
      return Optional.of(LimitedInput.read(file, BYTES_MAX)).filter(intact);
    } catch (LimitedInput.TooLargeException damaged) {
      return Optional.empty();
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return Optional.empty();
    }
  }

  /** Replaces both files durably. */
  public void write(byte[] content) throws IOException {
    PrivateFiles.replace(original, content);
    PrivateFiles.replace(copy, content);
  }

  /**
   * Makes both files equal, and returns the one that was damaged. A copy that is missing or
   * outdated is no damage, because an older version or a crash leaves it so.
   */
  public Optional<Path> repair() throws IOException {
    Optional<byte[]> first = read(original);
    Optional<byte[]> second = read(copy);
    if (first.isEmpty() && second.isPresent()) {
      PrivateFiles.replace(original, second.get());
      return Optional.of(original);
    }
    if (first.isPresent() && !Arrays.equals(first.get(), second.orElse(null))) {
      boolean damaged = second.isEmpty() && CheckedFiles.exists(copy);
      PrivateFiles.replace(copy, first.get());
      return damaged ? Optional.of(copy) : Optional.empty();
    }
    return Optional.empty();
  }
}
