package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.raft.DivergedLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Stores why a member has diverged: a line with its last committed index, and the evidence. */
final class DivergenceFile {
  static final String NAME = "diverged";

  private DivergenceFile() {}

  static void write(Path directory, DivergedLogException cause) throws IOException {
    String text = cause.committedIndex() + "\n" + cause.evidence() + "\n";
    PrivateFiles.replace(directory.resolve(NAME), text.getBytes(UTF_8));
  }

  static Optional<DivergedLogException> read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!CheckedFiles.exists(file)) {
      return Optional.empty();
    }
    String[] lines =
        new String(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX), UTF_8).split("\n", 2);
    // A damaged file still keeps the member out, by the commit index of its WAL.
    return Optional.of(
        lines.length == 2 && lines[0].matches("[0-9]{1,18}")
            ? new DivergedLogException(Long.parseLong(lines[0]), lines[1].strip())
            : new DivergedLogException(0, file + " notes that a leader has contradicted it"));
  }
}
