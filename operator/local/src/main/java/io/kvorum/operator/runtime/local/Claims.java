package io.kvorum.operator.runtime.local;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** Claims as folders: {@code <member>/claim.json} says what was asked for, {@code <member>/data} is the volume. One that is kept moves to {@code retained/}. */
final class Claims {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String FILE = "claim.json";
  private static final String DATA = "data";
  private static final String COPY = "-copy";

  private final Path folder;
  private final Path retained;

  /** @param lost the volume is gone though the claim is there */
  record Claim(String member, String uid, long bytes, boolean lost) {}

  private record Asked(String uid, long bytes) {}

  Claims(Path root) throws IOException {
    this.folder = Files.createDirectories(root.resolve("claims"));
    this.retained = root.resolve("retained");
  }

  List<Claim> all() throws IOException {
    List<Claim> claims = new ArrayList<>();
    if (!CheckedFiles.isDirectory(folder)) {
      throw new NoSuchFileException(folder.toString());
    }
    for (Path entry : CheckedFiles.list(folder)) {
      if (CheckedFiles.exists(entry.resolve(FILE))) {
        Asked asked = JSON.readValue(StateFile.read(entry.resolve(FILE)), Asked.class);
        claims.add(new Claim(entry.getFileName().toString(), asked.uid(), asked.bytes(), isLost(entry.getFileName().toString())));
      }
    }
    return claims;
  }

  /** Makes a claim with an empty volume; one that is there stays as it is, also when its volume is lost. */
  void create(String member, long bytes) throws IOException {
    Path claim = folder.resolve(member);
    if (CheckedFiles.exists(claim.resolve(FILE))) {
      return;
    }
    Files.createDirectories(claim.resolve(DATA));
    write(claim, new Asked(UUID.randomUUID().toString(), bytes));
  }

  void grow(String member, long bytes) throws IOException {
    Path claim = folder.resolve(member);
    Asked asked = JSON.readValue(StateFile.read(claim.resolve(FILE)), Asked.class);
    if (bytes > asked.bytes()) {
      write(claim, new Asked(asked.uid(), bytes));
    }
  }

  /** Ends a claim: its volume is deleted, or moved out of every later member's reach under the old member's id. */
  void end(String member, boolean keep, String memberId) throws IOException {
    Path claim = folder.resolve(member);
    if (!CheckedFiles.exists(claim)) {
      return;
    }
    // Without its record the volume has counted as lost, although its data may be intact.
    if (keep || (!CheckedFiles.exists(claim.resolve(FILE)) && !isLost(member))) {
      Files.createDirectories(retained);
      Files.move(claim, retained.resolve(member + (memberId.isEmpty() ? "" : "-" + memberId)), StandardCopyOption.ATOMIC_MOVE);
    } else {
      deleteAll(claim);
    }
  }

  /** Whether a member's volume is not there. */
  boolean isLost(String member) throws IOException {
    return !CheckedFiles.isDirectory(folder.resolve(member).resolve(DATA));
  }

  boolean isCopied(String member) throws IOException {
    return CheckedFiles.exists(retained.resolve(member + COPY));
  }

  /** Keeps a copy of a volume whose process is not running, for its owner alone: the volume's own folder may be open to others, and only one below it closed. A copy that is there is not made again; a half-made one is replaced. */
  void copy(String member) throws IOException {
    Path target = retained.resolve(member + COPY);
    if (CheckedFiles.exists(target)) {
      return;
    }
    Path half = retained.resolve(member + COPY + ".partial");
    deleteAll(half);
    Files.createDirectories(half.getParent());
    Path source = folder.resolve(member).resolve(DATA);
    try (Stream<Path> all = Files.walk(source)) {
      for (Path path : all.toList()) {
        Path to = half.resolve(source.relativize(path).toString());
        if (CheckedFiles.isDirectory(path)) {
          Files.createDirectory(to, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
          Files.copy(path, to);
          Files.setPosixFilePermissions(to, PosixFilePermissions.fromString("rw-------"));
        }
      }
    }
    Files.move(half, target, StandardCopyOption.ATOMIC_MOVE);
  }

  private static void write(Path claim, Asked asked) throws IOException {
    Processes.replace(claim.resolve(FILE), JSON.writeValueAsString(asked));
  }

  static void deleteAll(Path root) throws IOException {
    if (!CheckedFiles.exists(root)) {
      return;
    }
    try (Stream<Path> all = Files.walk(root)) {
      for (Path path : all.toList().reversed()) {
        Files.delete(path);
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
