package io.kvorum.files;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Keeps the files that a repair replaces, as {@code set-aside/TIME/NAME}. They keep their names, so
 * that a person can put them back. All state is on disk, so any number of instances may be in use.
 *
 * <p>These files never take space that the member needs. {@link #trim} states the bounds, and on a
 * full disk a file is deleted instead of set aside.
 */
public final class SetAside {
  public static final String NAME = "set-aside";

  private static final System.Logger LOG = System.getLogger(SetAside.class.getName());
  private static final Duration AGE_MAX = Duration.ofDays(7);

  /** Another thread may still be filling a younger directory. */
  private static final Duration DIRECTORY_AGE_MIN = Duration.ofHours(1);

  private static final int BLOCK_BYTES = 64 << 10;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Pattern BATCH_NAME = Pattern.compile("([0-9]{8}T[0-9]{6}Z)(-[0-9]+)?");

  private final Path directory;
  private final InstantSource clock;

  /** The files that were set aside in one second. */
  public record Batch(Path directory, Instant expires, List<Path> files, long bytes) {}

  /** The files that are set aside must be on the file system of {@code parent}. */
  public SetAside(Path parent, InstantSource clock) {
    this.directory = parent.resolve(NAME);
    this.clock = clock;
  }

  /** Moves a file here, if it exists. The caller fsyncs the directory that held it. */
  public void move(Path file) throws IOException {
    if (CheckedFiles.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      moveAll(List.of(file));
    }
  }

  /**
   * Moves existing files into one batch, in order. The caller fsyncs the directory that held them.
   */
  public void moveAll(List<Path> files) throws IOException {
    if (files.isEmpty()) {
      return;
    }
    try {
      Path batch = batchFor(files);
      for (Path file : files) {
        Files.move(file, batch.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
      }
      finish(batch, files);
    } catch (IOException failure) {
      if (!FileErrors.isDiskFull(failure)) {
        throw failure;
      }
      warnOfNoSpace(files);
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    }
  }

  /**
   * Copies a file that is about to be overwritten, if it exists and the copy leaves so many bytes
   * free. Blocks that the medium cannot read become zeros.
   */
  public void copy(Path file, long freeBytesMin) throws IOException {
    List<Path> files = List.of(file);
    try (FileChannel from = FileChannel.open(file)) {
      long size = from.size();
      if (CheckedFiles.usableBytes(file) - size < freeBytesMin) {
        warnOfNoSpace(files);
        return;
      }
      Path batch = batchFor(files);
      try (FileChannel to =
          FileChannel.open(
              batch.resolve(file.getFileName()),
              Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
              mode("rw-------"))) {
        for (long at = 0; at < size; at += BLOCK_BYTES) {
          ByteBuffer block = readBlock(from, at, (int) Math.min(BLOCK_BYTES, size - at));
          while (block.hasRemaining()) {
            to.write(block);
          }
        }
        to.force(true);
      }
      finish(batch, files);
    } catch (IOException failure) {
      if (FileErrors.isDiskFull(failure)) {
        warnOfNoSpace(files);
      } else if (!FileErrors.isAbsence(failure)) {
        throw failure;
      }
    }
  }

  private static ByteBuffer readBlock(FileChannel file, long at, int bytes) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(bytes);
    try {
      for (int read = 0; read >= 0 && block.hasRemaining(); ) {
        read = file.read(block, at + block.position());
      }
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
    }
    return block.clear();
  }

  /** Returns a durable directory that has none of these names yet. */
  private Path batchFor(List<Path> files) throws IOException {
    String time = TIME.format(clock.instant());
    Set<Path> names = files.stream().map(Path::getFileName).collect(Collectors.toSet());
    Path batch = directory.resolve(time);
    for (int number = 2;
        CheckedFiles.list(batch).stream().map(Path::getFileName).anyMatch(names::contains);
        number++) {
      batch = directory.resolve(time + "-" + number);
    }
    for (Path level : List.of(directory, batch)) {
      try {
        Files.createDirectory(level, mode("rwx------"));
      } catch (FileAlreadyExistsException made) {
        // Whoever has made it may not have fsynced it.
      }
      sync(level.getParent());
    }
    return batch;
  }

  private static FileAttribute<?> mode(String permissions) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
  }

  private static void finish(Path batch, List<Path> files) throws IOException {
    sync(batch);
    LOG.log(
        Level.INFO,
        "set aside "
            + describe(files)
            + " in "
            + batch
            + " for up to "
            + AGE_MAX.toDays()
            + " days");
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  private static void warnOfNoSpace(List<Path> files) {
    LOG.log(Level.WARNING, "the volume is too full to set aside " + describe(files));
  }

  private static String describe(List<Path> files) {
    return files.getFirst() + (files.size() == 1 ? "" : " and " + (files.size() - 1) + " more");
  }

  /** Returns the batches, oldest first. It leaves out directories that a person has renamed. */
  public List<Batch> list() throws IOException {
    List<Batch> batches = new ArrayList<>();
    for (Path batch : CheckedFiles.list(directory)) {
      Optional<Instant> created = timeOf(batch);
      if (created.isPresent() && CheckedFiles.isDirectory(batch, LinkOption.NOFOLLOW_LINKS)) {
        List<Path> files = new ArrayList<>();
        long bytes = 0;
        for (Path file : CheckedFiles.list(batch)) {
          var attributes = CheckedFiles.attributes(file, LinkOption.NOFOLLOW_LINKS);
          if (attributes.isPresent() && !attributes.get().isDirectory()) {
            files.add(file);
            bytes += attributes.get().size();
          }
        }
        batches.add(new Batch(batch, created.get().plus(AGE_MAX), files, bytes));
      }
    }
    return batches;
  }

  private static Optional<Instant> timeOf(Path batch) {
    Matcher name = BATCH_NAME.matcher(batch.getFileName().toString());
    try {
      return name.matches()
          ? Optional.of(TIME.parse(name.group(1), Instant::from))
          : Optional.empty();
    } catch (DateTimeParseException notOurs) {
      return Optional.empty();
    }
  }

  /**
   * Deletes batches, oldest first: those older than seven days, further ones while less than {@code
   * freeBytesMin} are free, and all but the newest while they take more space than remains free.
   *
   * @return whether it has deleted a file
   */
  public boolean trim(long freeBytesMin, WriteGuard guard) throws IOException {
    List<Batch> batches = list();
    long keptBytes = batches.stream().mapToLong(Batch::bytes).sum();
    boolean deleted = false;
    for (Batch batch : batches) {
      Duration age = AGE_MAX.minus(Duration.between(clock.instant(), batch.expires()));
      boolean expired = age.compareTo(AGE_MAX) >= 0;
      long wanted = Math.max(freeBytesMin, keptBytes > batch.bytes() ? keptBytes : 0);
      if (!expired && CheckedFiles.usableBytes(directory) >= wanted) {
        break;
      }
      guard.check();
      for (Path file : batch.files()) {
        deleted |= Files.deleteIfExists(file);
      }
      keptBytes -= batch.bytes();
      if (!batch.files().isEmpty()) {
        LOG.log(
            Level.INFO,
            "deleted the files in "
                + batch.directory()
                + (expired ? ", because they have expired" : ", because the space is needed"));
      }
      if (age.compareTo(DIRECTORY_AGE_MIN) >= 0 && CheckedFiles.list(batch.directory()).isEmpty()) {
        Files.deleteIfExists(batch.directory());
      }
    }
    return deleted;
  }
}
