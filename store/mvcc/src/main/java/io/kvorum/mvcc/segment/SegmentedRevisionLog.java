package io.kvorum.mvcc.segment;

import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The revision log as a chain of segment files under one manifest.
 *
 * <p>Start: the manifest is read, its segments are mapped, every other file but the {@link ReceivedFiles} and the {@link FileCopies} is deleted, and the caller applies its log again from the
 * manifest's index on. An active segment is never opened again. {@link SegmentRepairer} describes what happens to damaged files.
 *
 * <p>Threads: the caller's appending thread; one that seals and writes manifests; one that allocates files and unmaps them; one that rewrites. Readers use none of
 * them and wait for none. Holders of locks wait for the first two, so their futures are only joined. Only that of a checkpoint leaves this package.
 */
public final class SegmentedRevisionLog implements RevisionLog {
  /** An active segment is forced in steps of this many bytes, so that no force takes long enough to hold up the raft log's. */
  private static final long FORCE_STEP_BYTES = 8L << 20;

  private static final double PREPARE_FILL = 0.5;

  /** A tail of this many bytes is sealed within the checkpoint; a longer one before it, in the background. */
  private static final long TAIL_BYTES_MAX = 4L << 20;

  /** Without this much free space a checkpoint is not begun: room for the tail's side file and a manifest. */
  private static final long CHECKPOINT_BYTES = 8L << 20;

  /** A record takes about 60 bytes of heap until its segment is sealed, so a small heap has segments with fewer records. */
  private static final long ACTIVE_RECORDS_MAX = Math.max(32 << 10, Runtime.getRuntime().maxMemory() >> 11);

  /** With less free space than so many reserves, a due checkpoint makes writes wait for the sealing thread. */
  private static final int SCARCE_RESERVES = 4;

  /** A new segment file takes at most one of so many parts of the free space. */
  private static final int FREE_PARTS = 8;

  private static final int SMALL_WRITE_BYTES = 32 << 10;

  private static final long STOP_SECONDS_MAX = 60;

  private final SegmentFiles files;
  private final FileCopies copies;
  private final SegmentRepairer repairer;
  private final WorkListener work;
  private final SegmentChain chain = new SegmentChain();
  private final Checkpointer checkpointer;
  private final VolumeBudget volume;
  private final SpaceWatch space;
  private final Spares spares;
  private final ExecutorService durableThread;
  private final ExecutorService fileThread;
  private final ExecutorService rewriteThread;
  private final Rewriter rewriter;
  private final ReceivedFiles received;
  private volatile Manifest manifest;

  /** Guards the rest: a rewrite of everything may cut the active segment from its own thread. Uncontended otherwise. */
  private final Object appending = new Object();

  // takesSmallWrites reads these two without the lock.
  private volatile ActiveSegment active;
  private volatile long lastMain = Long.MIN_VALUE;

  private int lastSub;
  private long forcedBytes;
  private long unsealedRecords;
  private long previousChunks;
  private double chunksPerRecord = SegmentSize.CHUNKS_PER_RECORD_GUESS;
  private boolean prepared;

  private SegmentedRevisionLog(Path directory, MvccOptions options) throws IOException {
    this.volume = VolumeBudget.of(directory);
    GuardedDirectory guarded = new GuardedDirectory(directory, options);
    this.space = new SpaceWatch(directory, Math.min(options.reserveBytes(), volume.reserveBytes()), System::nanoTime, guarded::isInPlace);
    this.copies = new FileCopies(guarded, space, options.repairs());
    ManifestFile found = readOrCreateManifest(directory, options);
    copies.checkManifest(found);
    this.repairer = new SegmentRepairer(options.repairs(), chain, copies, guarded);
    this.durableThread = thread("kvorum-segment-seal");
    this.fileThread = thread("kvorum-segment-files");
    this.rewriteThread = thread("kvorum-segment-rewrite");
    List<Receipt> receipts = Receipt.readAll(directory);
    Stream<SegmentInfo> known = Stream.concat(found.segments().stream(), receipts.stream().flatMap(receipt -> receipt.segment().stream()));
    long firstNumber = known.mapToLong(SegmentInfo::number).max().orElse(0) + 1;
    this.files = new SegmentFiles(guarded, options.failPoint(), options.verify(), firstNumber, fileThread, copies, repairer);
    this.received = new ReceivedFiles(files);
    this.work = options.work();
    this.spares = new Spares(files, space, fileThread, System::nanoTime);
    this.manifest = found.isEmpty() ? null : found.facts();
    List<Segment> segments = openAll(found, receipts);
    segments.forEach(segment -> chain.add(segment.retain()));
    continueAfter(segments);
    this.checkpointer = new Checkpointer(files, chain, durableThread, new Checkpointer.Durable(found, segments), System::nanoTime);
    this.rewriter = new Rewriter(files, chain, checkpointer, new RewriteSpace(space, volume.fileBytes(), System::nanoTime), rewriteThread, System::nanoTime);
    spares.prepare(nextSize());
  }

  /**
   * Opens or creates a log. The caller holds the data directory's lock.
   *
   * @throws StoreCorruptException naming the file, when the manifest, a segment or a side file is damaged or missing
   * @throws IOException also when a newer version wrote the files
   */
  public static SegmentedRevisionLog open(Path directory, MvccOptions options) throws IOException {
    options.guard().check();
    PrivateFiles.makeDirectories(directory);
    return new SegmentedRevisionLog(directory, options);
  }

  private ManifestFile readOrCreateManifest(Path directory, MvccOptions options) throws IOException {
    ManifestFile found = copies.readManifest();
    if (found == null) {
      try (var content = Files.list(directory)) {
        if (content.anyMatch(file -> FileNames.isOurs(file.getFileName().toString()) && !file.endsWith(FileNames.MANIFEST + FileNames.TEMPORARY))) {
          throw new StoreCorruptException(directory.resolve(FileNames.MANIFEST), "missing beside segment files");
        }
      }
      found = ManifestFile.EMPTY;
      found.write(directory, options.failPoint());
      ManifestFile.syncDirectory(directory.toAbsolutePath().getParent());
    }
    return found;
  }

  private static ExecutorService thread(String name) {
    return Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).daemon(true).factory());
  }

  private List<Segment> openAll(ManifestFile found, List<Receipt> receipts) throws IOException {
    Set<String> named = new HashSet<>();
    List<Segment> segments = new ArrayList<>();
    boolean opened = false;
    try {
      work.begin(WorkStep.OPEN, found.segments().stream().mapToLong(SegmentInfo::sideBytes).sum());
      for (SegmentInfo info : found.segments()) {
        named.add(info.dataName());
        named.add(info.sideName());
        segments.add(files.open(info));
        work.advance(WorkStep.OPEN, info.sideBytes());
      }
      named.addAll(received.recover(receipts, found, work));
      if (repairer.isEnabled()) {
        // After a crash the WAL has these records too, but nothing here proves that.
        files.guarded().moveAside(UnlistedSegments.beyond(files.directory(), found, named));
      }
      files.deleteRubbish(named);
      opened = true;
      return segments;
    } finally {
      if (!opened) {
        files.keepFiles();
        repairer.close();
        segments.forEach(Segment::release);
        received.close();
        durableThread.shutdown();
        fileThread.shutdown();
        rewriteThread.shutdown();
      }
    }
  }

  @Override
  public void append(long main, int sub, byte[] key, byte[] encoded, boolean tombstone, long lease) {
    synchronized (appending) {
      makeRoom(main, sub, encoded.length);
      active.append(main, sub, encoded, encoded.length, tombstone, lease);
      appended(main, sub);
    }
  }

  @Override
  public void appendAll(List<Change> changes) {
    synchronized (appending) {
      for (int done = 0; done < changes.size(); ) {
        Change first = changes.get(done);
        makeRoom(first.main(), first.sub(), first.encoded().length);
        done += active.appendSome(changes.subList(done, changes.size()));
        appended(first.main(), changes.get(done - 1).sub());
      }
    }
  }

  private void makeRoom(long main, int sub, int length) {
    checkpointer.requireSound();
    if (main < lastMain || main == lastMain && sub <= lastSub) {
      throw new IllegalArgumentException("revision " + main + "." + sub + " after " + lastMain + "." + lastSub);
    }
    if (active == null || !active.fits(length, main) || active.table().count() >= ACTIVE_RECORDS_MAX) {
      awaitSealing();
      next(length, main);
    }
  }

  private void appended(long main, int sub) {
    lastMain = main;
    lastSub = sub;
    if (active.payloadBytes() - forcedBytes >= FORCE_STEP_BYTES) {
      forcedBytes = active.payloadBytes();
      checkpointer.forceEarly(active);
    }
    boolean halfFull = active.file().fill() >= PREPARE_FILL || active.table().count() >= ACTIVE_RECORDS_MAX / 2;
    if (halfFull && (!prepared || space.allocationFailed())) {
      prepared = true;
      spares.prepare(nextSize());
    }
  }

  /** Before a cut: waits for the sealing thread when the segments that it has not sealed yet take too much heap. */
  private void awaitSealing() {
    if (checkpointer.allSealed()) {
      unsealedRecords = 0;
    } else if (unsealedRecords >= 2 * ACTIVE_RECORDS_MAX) {
      // The checkpointer reports a failure. After a full disk it tries again, and appending goes on.
      checkpointer.sealed().exceptionally(failure -> null).join();
      unsealedRecords = 0;
    }
    unsealedRecords += active == null ? 0 : active.table().count();
  }

  private SegmentSize nextSize() {
    long bytesMax = Math.min(volume.fileBytes(), Long.highestOneBit(space.measure() / FREE_PARTS));
    return SegmentSize.next(sizeBytes(), active == null ? previousChunks : active.size().chunks(), chunksPerRecord, bytesMax);
  }

  /** The new file comes first: when there is none, nothing has changed. */
  private void next(int valueBytes, long main) {
    ActiveSegment fresh;
    try {
      fresh = spares.take(nextSize(), valueBytes, main);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cut();
    active = fresh;
    chain.add(fresh.segment());
  }

  private void cut() {
    if (active != null) {
      previousChunks = active.size().chunks();
      chunksPerRecord = active.file().chunksPerRecord();
      ActiveSegment full = active;
      active = null;
      forcedBytes = 0;
      prepared = false;
      checkpointer.seal(full);
    }
  }

  @Override
  public View view() {
    return new PinnedView(chain.pin());
  }

  @Override
  public long sizeBytes() {
    SegmentSet set = chain.pin();
    try {
      return set.payloadBytes();
    } finally {
      set.release();
    }
  }

  @Override
  public boolean spaceLow() {
    if (space.allocationFailed()) {
      synchronized (appending) {
        spares.prepare(nextSize());
      }
    }
    return space.low();
  }

  @Override
  public DiskSpace diskSpace(DiskSpace.Keys live) {
    if (space.reserveBytes() == 0) {
      return DiskSpace.UNLIMITED;
    }
    return new DiskSpace(space.free(), space.reserveBytes() + stateBytes(), live);
  }

  /** A new manifest is written beside the old one, and holds all leases. */
  private long stateBytes() {
    Manifest durable = manifest;
    return durable == null ? 0 : durable.machineState().length;
  }

  @Override
  public void requireWritable() throws IOException {
    spares.requireWritable();
  }

  @Override
  public boolean takesSmallWrites() {
    if (canAllocate() || spares.hasFile()) {
      return true;
    }
    // The lock may be held across disk access. A stale answer is off by one batch at most.
    ActiveSegment current = active;
    return current != null && current.fits(SMALL_WRITE_BYTES, lastMain + 1);
  }

  @Override
  public boolean canAllocate() {
    return !space.allocationFailed();
  }

  @Override
  public boolean wantsCheckpoint() {
    return checkpointer.wanted() && prepareCheckpoint();
  }

  @Override
  public boolean prepareCheckpoint() {
    synchronized (appending) {
      if (active != null && active.payloadBytes() > TAIL_BYTES_MAX) {
        spares.prepare(nextSize());
        cut();
      }
    }
    if (isSpaceScarce() && !checkpointer.allSealed() && hasSpaceForCheckpoint()) {
      // Steady writes can keep the sealing thread behind, and the WAL that waits for this checkpoint would fill the disk.
      checkpointer.sealed().exceptionally(failure -> null).join();
    }
    return checkpointer.allSealed() && hasSpaceForCheckpoint();
  }

  private boolean isSpaceScarce() {
    return space.free() < SCARCE_RESERVES * space.reserveBytes();
  }

  private boolean hasSpaceForCheckpoint() {
    return space.has(Math.min(CHECKPOINT_BYTES, volume.fileBytes()) + stateBytes());
  }

  @Override
  public void checkpoint(Manifest facts) throws IOException {
    await(beginCheckpoint(facts, () -> {}));
  }

  @Override
  public CompletableFuture<Void> beginCheckpoint(Manifest facts, Runnable progress) throws IOException {
    CompletableFuture<Void> durable;
    synchronized (appending) {
      checkpointer.requireSound();
      cut();
      durable = checkpointer.checkpoint(facts, progress, () -> checkpointed(facts));
    }
    if (isSpaceScarce()) {
      // Further writes could take the space that the checkpoint needs.
      await(durable);
    }
    return durable;
  }

  private void checkpointed(Manifest facts) {
    manifest = facts;
    received.checkpointed(facts.index(), facts.revision());
    rewriter.merge();
  }

  /** Waits for background work, and throws what it has thrown. */
  public static <T> T await(CompletableFuture<T> work) throws IOException {
    try {
      return work.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case IOException io -> throw io;
        case RuntimeException runtime -> throw runtime;
        default -> throw e;
      }
    }
  }

  @Override
  public Manifest manifest() {
    return manifest;
  }

  @Override
  public CompletableFuture<Void> rewrite(Liveness liveness, boolean all) {
    if (all || ReclaimPolicy.exceedsBudget(sizeBytes(), liveness.progress().deadBytes())) {
      // What is still in the active segment is to be rewritten too.
      synchronized (appending) {
        checkpointer.requireSound();
        cut();
        spares.shrink(nextSize());
      }
    }
    return rewriter.request(liveness, all);
  }

  @Override
  public Optional<StoreCorruptException> damage() {
    return repairer.damage();
  }

  @Override
  public boolean repairsDamage() {
    return repairer.isEnabled();
  }

  @Override
  public void ownedBy(Owner owner) {
    repairer.ownedBy(owner, checkpointer::rewriteSwapped);
  }

  @Override
  public Optional<MvccStore.ScrubPosition> scrub(MvccStore.ScrubPosition from, long bytes) throws IOException {
    files.guarded().check();
    if (from.equals(MvccStore.ScrubPosition.FIRST)) {
      await(checkpointer.checkManifest(copies));
    }
    SegmentSet set = chain.pin();
    try {
      return new SegmentScrub(copies, bytes).run(set, from);
    } finally {
      set.release();
    }
  }

  @Override
  public SnapshotFiles snapshot() {
    return new SegmentSnapshot(checkpointer.pin());
  }

  @Override
  public IncomingSnapshot receive(List<SnapshotFiles.Entry> offered) {
    received.enter();
    IncomingSnapshot incoming = new SnapshotReception(new SnapshotReception.Store(files, chain, received, space, durableThread, work), checkpointer.pin(), offered);
    // What earlier attempts left in vain must be deleted before this one measures the free space.
    CompletableFuture.runAsync(() -> {}, fileThread).join();
    return incoming;
  }

  @Override
  public void install(Path receivedDirectory) throws IOException {
    synchronized (appending) {
      SegmentSet set = chain.pin();
      List<Segment> expected = received.retainPrepared();
      try {
        Map<String, Segment> here = new HashMap<>();
        set.segments().stream().filter(Segment::sealed).forEach(segment -> here.put(segment.info().content(), segment));
        expected.forEach(segment -> here.put(segment.info().content(), segment));
        SnapshotInstaller installer = new SnapshotInstaller(files, work);
        Checkpointer.Durable installed = await(checkpointer.install(() -> installer.install(receivedDirectory, here)));
        dropActive();
        continueAfter(installed.segments());
        manifest = installed.manifest().facts();
        received.clear();
      } finally {
        expected.forEach(Segment::release);
        set.release();
      }
    }
  }

  @Override
  public void truncate(long main) throws IOException {
    synchronized (appending) {
      checkpointer.requireSound();
      cut();
      await(checkpointer.sealed());
      List<Segment> kept = SegmentTruncation.upTo(main, chain, files);
      continueAfter(kept);
      chain.reset(kept);
      checkpointer.rewriteSwapped();
    }
  }

  private void dropActive() {
    if (active != null) {
      active.closeMap();
      active = null;
    }
    forcedBytes = 0;
    prepared = false;
  }

  private void continueAfter(List<Segment> segments) {
    lastMain = Long.MIN_VALUE;
    if (!segments.isEmpty()) {
      OffsetTable last = segments.getLast().table();
      lastMain = last.main(last.count() - 1);
      lastSub = last.sub(last.count() - 1);
    }
  }

  /** Verifies all records if they take at most so many bytes. */
  public void verifyAtOpen(long bytesMax) throws IOException {
    if (sizeBytes() <= bytesMax) {
      verify(false);
    }
  }

  /**
   * Reads every sealed record and compares it with its checksum. May run beside everything else.
   *
   * @param withChronicle also compares with Chronicle's own look-up, in a temporary copy of each file
   * @return records compared
   * @throws StoreCorruptException naming the damaged file
   */
  public long verify(boolean withChronicle) throws IOException {
    SegmentSet set = chain.pin();
    try {
      SegmentVerifier verifier = new SegmentVerifier(files.directory(), work);
      work.begin(WorkStep.VERIFY, set.segments().stream().filter(Segment::sealed).mapToLong(segment -> segment.info().payloadBytes()).sum());
      long records = 0;
      for (Segment segment : set.segments()) {
        records += segment.sealed() ? verifier.verify(segment, withChronicle) : 0;
      }
      return records;
    } finally {
      set.release();
    }
  }

  /** Stops the threads; no checkpoint is taken. What no manifest names is rubbish from now on. */
  @Override
  public void close() {
    repairer.close();
    rewriter.stop();
    stop(rewriteThread);
    synchronized (appending) {
      stop(durableThread);
      spares.close();
      dropActive();
      files.keepFiles();
      received.close();
      chain.reset(List.of());
      checkpointer.close();
      stop(fileThread);
    }
  }

  private static void stop(ExecutorService thread) {
    thread.shutdown();
    try {
      if (!thread.awaitTermination(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
        throw new IllegalStateException("a thread of the store did not stop within " + STOP_SECONDS_MAX + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
