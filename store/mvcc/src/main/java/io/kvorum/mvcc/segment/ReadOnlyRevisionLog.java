package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The segments of a stopped member, for the offline commands. It writes no file. Appended records
 * stay in memory outside the heap, and are bounded by the WAL since the last checkpoint.
 *
 * <p>It opens despite any damage, so the caller must look at {@link #forEachLostPut} and {@link
 * #gaps} before it passes records on.
 */
public final class ReadOnlyRevisionLog implements RevisionLog {
  private static final int CHUNK_BYTES = 4 << 20;
  private static final Pattern SEALED = Pattern.compile("[0-9a-f]{32}-([0-9]{1,18})\\.seg");

  /**
   * A put whose value is damaged.
   *
   * @param substitute what reads return instead, which has an empty value
   * @param versionKnown whether its create revision and version are the original ones
   */
  public record LostPut(Path file, Record substitute, boolean versionKnown) {}

  /** Records of unknown keys are lost, and none of them is newer than this revision. */
  public record Gap(long revision, String reason) {}

  private record Revision(long main, int sub) implements Comparable<Revision> {
    static Revision of(OffsetTable table, int position) {
      return new Revision(table.main(position), table.sub(position));
    }

    @Override
    public int compareTo(Revision other) {
      return main != other.main ? Long.compare(main, other.main) : Integer.compare(sub, other.sub);
    }
  }

  private final Path directory;
  private final Arena arena = Arena.ofShared();

  /** The key is a segment's first revision. */
  private final NavigableMap<Revision, ReadOnlySegment> segments = new ConcurrentSkipListMap<>();

  private final List<Gap> gaps = new ArrayList<>();
  private Manifest manifest;
  private final AtomicLong sizeBytes = new AtomicLong();
  private ActiveTable chunkTable = new ActiveTable();
  private MemorySegment chunk = MemorySegment.NULL;

  private ReadOnlyRevisionLog(Path directory) {
    this.directory = directory;
  }

  /**
   * Reads the checkpoint from the manifest or from its copy.
   *
   * @throws StoreCorruptException if neither is intact
   */
  public static Manifest readCheckpoint(Path directory) throws IOException {
    return readManifest(directory).facts();
  }

  private static ManifestFile readManifest(Path directory) throws IOException {
    Path file = directory.resolve(FileNames.MANIFEST);
    StoreCorruptException damage = null;
    for (Path candidate : List.of(file, FileCopies.copyOf(file))) {
      try {
        ManifestFile found = ManifestFile.read(candidate);
        if (found != null) {
          return found;
        }
      } catch (StoreCorruptException damaged) {
        damage = damage == null ? damaged : damage;
      }
    }
    if (damage == null && sealedFiles(directory).isEmpty()) {
      return ManifestFile.EMPTY;
    }
    throw damage != null ? damage : new StoreCorruptException(file, "missing beside segment files");
  }

  /** Returns the sealed segments' files, the newest first. */
  static List<Path> sealedFiles(Path directory) throws IOException {
    return CheckedFiles.list(directory).stream()
        .filter(file -> number(file) >= 0)
        .sorted(Comparator.comparingLong(ReadOnlyRevisionLog::number).reversed())
        .toList();
  }

  private static long number(Path file) {
    Matcher name = SEALED.matcher(file.getFileName().toString());
    return name.matches() ? Long.parseLong(name.group(1)) : -1;
  }

  /** Opens the segments and verifies all their records. */
  public static ReadOnlyRevisionLog open(Path directory, WorkListener work) throws IOException {
    ReadOnlyRevisionLog log = new ReadOnlyRevisionLog(directory);
    try {
      log.load(work);
      return log;
    } catch (IOException | RuntimeException failed) {
      log.close();
      throw failed;
    }
  }

  private void load(WorkListener work) throws IOException {
    ManifestFile found;
    try {
      found = readManifest(directory);
    } catch (StoreCorruptException damage) {
      loadWithoutManifest(damage);
      return;
    }
    manifest = found.isEmpty() ? null : found.facts();
    sizeBytes.set(found.segments().stream().mapToLong(SegmentInfo::payloadBytes).sum());
    work.begin(WorkStep.VERIFY, sizeBytes.get());
    long bound = found.facts().revision();
    for (SegmentInfo info : found.segments().reversed()) {
      Optional<ReadOnlySegment> intact = ReadOnlySegment.open(directory, info, arena);
      Path side = directory.resolve(info.sideName());
      ReadOnlySegment segment =
          intact.isPresent()
              ? intact.get()
              : ReadOnlySegment.reconstruct(
                  directory.resolve(info.dataName()), side, info.count(), arena);
      int lost = info.count() - segment.table().count();
      if (lost > 0) {
        gaps.add(new Gap(bound, side + " is damaged, so " + lost + " records cannot be found"));
      }
      if (segment.table().count() > 0) {
        segments.put(Revision.of(segment.table(), 0), segment);
        bound = segment.table().main(0);
      }
      work.advance(WorkStep.VERIFY, info.payloadBytes());
    }
  }

  /** Of two files that overlap, the newer one has replaced the other in a rewrite. */
  private void loadWithoutManifest(StoreCorruptException damage) throws IOException {
    long revision = 1;
    for (Path data : sealedFiles(directory)) {
      String side = data.getFileName().toString().replace(FileNames.DATA, FileNames.SIDE);
      ReadOnlySegment segment =
          ReadOnlySegment.reconstruct(data, directory.resolve(side), -1, arena);
      if (segment.table().count() == 0) {
        continue;
      }
      Revision first = Revision.of(segment.table(), 0);
      Map.Entry<Revision, ReadOnlySegment> before = segments.floorEntry(last(segment));
      if (before == null || last(before.getValue()).compareTo(first) < 0) {
        segments.put(first, segment);
        revision = Math.max(revision, last(segment).main);
      }
    }
    manifest = new Manifest(0, 0, revision, revision, new byte[0]);
    gaps.add(
        new Gap(
            revision,
            damage.getMessage()
                + ", so the list of segments, the leases, the users and the roles are lost"));
  }

  private static Revision last(ReadOnlySegment segment) {
    return Revision.of(segment.table(), segment.table().count() - 1);
  }

  /** Visits the puts whose values are damaged, whether or not they are compacted. */
  public void forEachLostPut(Consumer<LostPut> visitor) {
    segments.values().forEach(segment -> segment.forEachLostPut(visitor));
  }

  public List<Gap> gaps() {
    return List.copyOf(gaps);
  }

  @Override
  public void append(
      long main, int sub, byte[] key, byte[] encoded, boolean tombstone, long lease) {
    if (chunkTable.payloadBytes() + encoded.length > chunk.byteSize() || !chunkTable.spans(main)) {
      chunk = arena.allocate(Math.max(CHUNK_BYTES, encoded.length));
      chunkTable = new ActiveTable();
    }
    long offset = chunkTable.payloadBytes();
    chunk.asSlice(offset).copyFrom(MemorySegment.ofArray(encoded));
    int crc = SegmentChecksums.crc(ByteBuffer.wrap(encoded));
    chunkTable.add(main, sub, offset, encoded.length, tombstone, crc, lease);
    if (offset == 0) {
      segments.put(new Revision(main, sub), new ReadOnlySegment(directory, chunkTable, chunk));
    }
    sizeBytes.addAndGet(encoded.length);
  }

  /** Later segments are dropped. The rows above the revision in the last one are hidden. */
  @Override
  public void truncate(long main) {
    segments.tailMap(new Revision(main + 1, 0)).clear();
    segments.values().forEach(segment -> segment.hideAbove(main));
    chunk = MemorySegment.NULL;
  }

  @Override
  public View view() {
    return new View() {
      @Override
      public Record find(long main, int sub) {
        Map.Entry<Revision, ReadOnlySegment> at = segments.floorEntry(new Revision(main, sub));
        int position = at == null ? -1 : at.getValue().table().positionOf(main, sub);
        return position < 0 || position >= at.getValue().count()
            ? null
            : at.getValue().record(position);
      }

      @Override
      public void forEach(long from, long to, Visitor visitor) {
        for (ReadOnlySegment segment : segments.values()) {
          OffsetTable table = segment.table();
          for (int i = table.lowerBound(from, 0); i < segment.count(); i++) {
            if (table.main(i) > to || !visitor.visit(segment.record(i))) {
              return;
            }
          }
        }
      }

      @Override
      public void forEachKey(KeyVisitor visitor) {
        new KeyMerge(List.copyOf(segments.values()), ReadOnlySegment::table, ReadOnlySegment::keys)
            .forEach(visitor);
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public long sizeBytes() {
    return sizeBytes.get();
  }

  @Override
  public Manifest manifest() {
    return manifest;
  }

  @Override
  public CompletableFuture<Void> rewrite(Liveness liveness, boolean all) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public boolean spaceLow() {
    return false;
  }

  @Override
  public boolean wantsCheckpoint() {
    return false;
  }

  @Override
  public void checkpoint(Manifest facts) {
    throw readOnly();
  }

  @Override
  public SnapshotFiles snapshot() {
    throw readOnly();
  }

  @Override
  public IncomingSnapshot receive(List<SnapshotFiles.Entry> offered) {
    throw readOnly();
  }

  @Override
  public void install(Path receivedDirectory) {
    throw readOnly();
  }

  private UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException(directory + " was opened read-only");
  }

  @Override
  public void close() {
    if (arena.scope().isAlive()) {
      arena.close();
    }
  }
}
