package io.kvorum.raft.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The WAL and the state copy of one simulated machine. All its faults follow from a seed.
 *
 * <p>It leaves out two double faults that no WAL can survive: damage to both the WAL and its state
 * copy, and damage to the last records that looks like a torn write after a power cut.
 */
public final class SimulatedWal {
  private static final Path DIRECTORY = Path.of("/member/log");
  private static final Path COPY = Path.of("/member/state");
  private static final int SECTOR_BYTES = 512;

  /** What a run must have met in order to prove anything. */
  public enum Event {
    KILL,
    POWER_CUT,
    INTERRUPTED_WRITE,
    INTERRUPTED_OPENING,
    SALVAGE,
    LOST_END,
    REWRITTEN_COPY,
    FINISHED_REPAIR,
    OLDER_WAL,
    OLDER_DATA_DIRECTORY
  }

  /** A snapshot of the WAL directory and of the state copy, with their page cache. */
  public static final class Files {
    private final Map<Path, byte[]> wal = new TreeMap<>();
    private byte[] copy;
    private long applied;
    private long lastIndex;

    /** Whether the WAL directory shows that an entry was applied which the other one lacks. */
    public boolean hasAppliedBeyond(Files earlier) {
      return applied > earlier.lastIndex;
    }
  }

  /** Work on the log. */
  public interface Work {
    void run() throws IOException;
  }

  private final Random random;
  private final LogOptions options;
  private final LogVolume volume;
  private final List<Event> events = new ArrayList<>();
  private FaultDisk disk = new FaultDisk().singleThreaded();
  private final LongSupplier clock;
  private long bootId = 1;
  private long inode = 1;
  private SegmentedLog log;
  private boolean walDamaged;
  private boolean copyDamaged;

  public SimulatedWal(Random random, LongSupplier checkpointIndex, LongSupplier clock) {
    this.random = random;
    this.clock = clock;
    this.volume = new LogVolume(Long.MAX_VALUE, () -> false, checkpointIndex, () -> 0);
    this.options =
        LogOptions.defaults()
            .withSegmentBytes(4096, 4096 << random.nextInt(2))
            .withCacheBytes(random.nextBoolean() ? 400 : 1 << 20)
            .withRetention(1 + random.nextInt(2), random.nextInt(6))
            .withIdentities(random::nextLong);
  }

  public List<Event> events() {
    return events;
  }

  /** Opens the log, sometimes after attempts that crash. No attempt may be refused. */
  public SegmentedLog open() throws IOException {
    while (random.nextInt(4) == 0) {
      if (interrupt(this::openOnce)) {
        events.add(Event.INTERRUPTED_OPENING);
      }
      crash();
    }
    openOnce();
    if (log.damage().isPresent()) {
      if (!walDamaged) {
        throw new AssertionError("a crash was taken for damage", log.damage().get());
      }
      events.add(log.lostTerm() == 0 ? Event.SALVAGE : Event.LOST_END);
    }
    if (log.copyRepairs() > 0) {
      events.add(Event.REWRITTEN_COPY);
    }
    return log;
  }

  private void openOnce() throws IOException {
    disk.allocating(random.nextBoolean());
    // A member makes these checks before it opens its log.
    LogAgreement agreement = new LogAgreement(disk, DIRECTORY, new StateCopy(disk, copyOptions()));
    long checkpointIndex = volume.checkpointIndex().getAsLong();
    if (checkpointIndex == 0) {
      agreement.requireCurrentCopy();
    } else if (agreement.reach(checkpointIndex).droppedIndex() > checkpointIndex) {
      throw new AssertionError("a crash was taken for an older data directory");
    }
    boolean olderWal = agreement.requireSameLog().older().isPresent();
    if (olderWal || agreement.olderCopy().isPresent()) {
      if (!walDamaged) {
        throw new AssertionError("a crash was taken for a restore");
      }
      events.add(olderWal ? Event.OLDER_WAL : Event.OLDER_DATA_DIRECTORY);
      agreement.distrust();
    }
    log = SegmentedLog.open(DIRECTORY, options.withDisk(disk), volume, copyOptions());
  }

  private StateCopyOptions copyOptions() {
    // A power cut changes only the id of the page cache, so that any snapshot counts as a copy.
    return new StateCopyOptions(
        COPY,
        (bootId << 16) + inode,
        false,
        new StateCopyOptions.Place(1, inode),
        clock.getAsLong());
  }

  public Files snapshot() {
    Files files = new Files();
    try {
      for (String name : disk.list(DIRECTORY)) {
        files.wal.put(DIRECTORY.resolve(name), read(DIRECTORY.resolve(name)));
      }
      files.copy = read(COPY);
      files.lastIndex = log.durableIndex();
      files.applied = CommitMark.read(disk, DIRECTORY).index();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private byte[] read(Path file) throws IOException {
    try (DiskFile opened = disk.open(file, false)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) opened.size());
      opened.read(bytes, 0);
      return bytes.array();
    }
  }

  /** Replaces the disk of a stopped member by one with directories from these snapshots. */
  public void restore(Files data, Files wal) {
    disk = new FaultDisk().singleThreaded();
    Map<Path, byte[]> files = new TreeMap<>(wal.wal);
    files.put(COPY, data.copy);
    try {
      for (var file : files.entrySet()) {
        try (DiskFile created = disk.create(file.getKey())) {
          created.write(ByteBuffer.wrap(file.getValue()), 0);
          created.force();
        }
        disk.syncDirectory(file.getKey().getParent());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    inode++;
    walDamaged = true;
  }

  /** Does a part of the work, or all of it. The caller must call {@link #crash} next. */
  public void runPartly(Work work) throws IOException {
    if (interrupt(work)) {
      events.add(Event.INTERRUPTED_WRITE);
    }
  }

  private boolean interrupt(Work work) throws IOException {
    disk.stopAfter(random.nextInt(random.nextBoolean() ? 5 : 16));
    try {
      work.run();
    } catch (IOException | UncheckedIOException e) {
      if (!disk.isStopped()) {
        throw e;
      }
    }
    return disk.isStopped();
  }

  /** Kills the process, or cuts the power and boots the machine again. */
  public void crash() {
    if (random.nextBoolean()) {
      disk.resume();
      events.add(Event.KILL);
      return;
    }
    FaultDisk before = disk;
    int draws = 0;
    do {
      if (++draws > 1000) {
        throw new AssertionError("no power cut leaves the state copy of a damaged WAL intact");
      }
      disk = before.crash(random).singleThreaded();
    } while (walDamaged && !hasIntactCopy());
    bootId++;
    events.add(Event.POWER_CUT);
  }

  private boolean hasIntactCopy() {
    try (StateCopy copy = new StateCopy(disk, copyOptions())) {
      return copy.read().isPresent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void ignoreFsyncs(boolean ignore) {
    disk.ignoreForces(ignore);
  }

  /** Whether there was damage that {@link #scrub} has not yet found to be gone. */
  public boolean isDamaged() {
    return walDamaged || copyDamaged;
  }

  /** Verifies all files of the open log. */
  public void scrub() throws IOException {
    LogScrubber scrubber = log.newScrubber();
    scrubber.findMissingFiles();
    long verified;
    do {
      verified = scrubber.step(1 << 20);
    } while (verified >= 0);
    copyDamaged = false;
    if (walDamaged && log.damage().isEmpty()) {
      walDamaged = false;
      events.add(Event.FINISHED_REPAIR);
    }
  }

  /** Damages the state copy or the files of the open log, which must be intact. */
  public void damage() {
    try {
      if (random.nextInt(5) == 0) {
        copyDamaged = true;
        damageFile(COPY, random.nextInt(2) * 4096 + random.nextInt(40), 8192);
      } else {
        walDamaged = true;
        damageWal();
      }
      disk.syncDirectory(DIRECTORY);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void damageWal() throws IOException {
    List<Path> files = log.files();
    if (random.nextInt(10) == 0) {
      for (Path file : files) {
        disk.delete(file);
      }
      return;
    }
    Path file = random.nextBoolean() ? files.getLast() : files.get(random.nextInt(files.size()));
    long sequence = SegmentHeader.sequenceOf(file.getFileName().toString());
    int end = (int) log.extentFrom(sequence).orElseThrow().end();
    int offset = random.nextInt(end);
    // The rest of a header is padding.
    damageFile(file, offset < SegmentHeader.BYTES ? offset % 88 : offset, end);
  }

  private void damageFile(Path file, int offset, int end) throws IOException {
    switch (random.nextInt(5)) {
      case 0 -> disk.delete(file);
      case 1 -> disk.damage(file, bytes -> Arrays.copyOf(bytes, offset));
      case 2 -> disk.failReads(file, offset);
      default -> {
        // Only a durable mark distinguishes this damage from a torn write.
        disk.open(COPY, true).force();
        disk.damage(file, bytes -> flipOrZero(bytes, offset, end));
      }
    }
  }

  private byte[] flipOrZero(byte[] bytes, int offset, int end) {
    if (random.nextBoolean()) {
      bytes[offset] ^= (byte) (1 << random.nextInt(8));
    } else {
      int from = offset - offset % SECTOR_BYTES;
      Arrays.fill(bytes, from, Math.min(end, from + SECTOR_BYTES), (byte) 0);
    }
    return bytes;
  }
}
