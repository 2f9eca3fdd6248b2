package io.kvorum.mvcc.segment;

import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Turns the files of a snapshot into local segments while they arrive.
 *
 * <ol>
 *   <li>The store's own checkpoint is pinned. Streams that it contains, and those that an earlier
 *       attempt has received, are not wanted.
 *   <li>The sender's manifest arrives first, and stays in memory.
 *   <li>Of the records up to the own revision, only the rows are kept.
 *   <li>The other records of each stream become a segment, unless the disk lacks the space for it
 *       and the streams after it. One segment is sealed while the next one arrives.
 *   <li>Each finished stream gets a {@link Receipt}. A crash loses only the streams without one.
 *   <li>{@link #finish} lists the segments of the new state, which {@link SnapshotSplice} joins to
 *       the own ones if step 3 was used. The store's manifest and the WAL are untouched until then.
 * </ol>
 */
final class SnapshotReception implements IncomingSnapshot {
  /** The parts of the store that an attempt uses. */
  record Store(
      SegmentFiles files,
      SegmentChain chain,
      ReceivedFiles received,
      SpaceWatch space,
      Executor sealer,
      WorkListener work) {}

  private final Store store;
  private final SegmentFiles files;
  private final ReceivedFiles received;
  private final Checkpointer.Durable own;
  private final boolean splices;
  private final Map<String, Segment> ownByContent = new HashMap<>();
  private final List<SnapshotFiles.Entry> wanted;
  private final ByteArrayOutputStream manifestBytes = new ByteArrayOutputStream();
  private ManifestFile manifest;

  /** The place in {@link #wanted} of the file that is arriving, and its bytes so far. */
  private int next;

  private long nextOffset;
  private StreamDecoder decoder;
  private CompletableFuture<Void> sealing = CompletableFuture.completedFuture(null);
  private boolean closed;

  /** Begins an attempt, and takes over the references of the own checkpoint. */
  SnapshotReception(Store store, Checkpointer.Durable own, List<SnapshotFiles.Entry> offered) {
    this.store = store;
    this.files = store.files();
    this.received = store.received();
    this.own = own;
    boolean intact = files.repairer().damage().isEmpty();
    this.splices = intact && SnapshotSplice.canContinue(own) && !received.isSpliceRefused();
    if (intact) {
      own.segments().forEach(segment -> ownByContent.put(segment.info().content(), segment));
    }
    Set<String> contents = new HashSet<>();
    offered.forEach(entry -> contents.add(contentOf(entry)));
    Set<String> present = new HashSet<>(received.begin(contents, splices, ownRevision()));
    present.addAll(ownByContent.keySet());
    this.wanted = offered.stream().filter(entry -> !present.contains(contentOf(entry))).toList();
  }

  private static String contentOf(SnapshotFiles.Entry entry) {
    return entry.name().replace(FileNames.STREAM, "");
  }

  @Override
  public List<SnapshotFiles.Entry> wanted() {
    return wanted;
  }

  @Override
  public void write(String name, long offset, ByteBuffer data) throws IOException {
    if (next == wanted.size()
        || !name.equals(wanted.get(next).name())
        || offset != nextOffset
        || offset + data.remaining() > wanted.get(next).length()) {
      throw new IOException("received unexpected bytes of " + name + " at offset " + offset);
    }
    nextOffset += data.remaining();
    boolean last = nextOffset == wanted.get(next).length();
    if (next == 0) {
      Channels.newChannel(manifestBytes).write(data);
      if (last) {
        manifest = ManifestFile.decode(manifestBytes.toByteArray(), Path.of(name));
        received.expect(manifest.facts().index());
      }
    } else {
      writeStream(name, data);
    }
    if (last) {
      next++;
      nextOffset = 0;
    }
  }

  @Override
  public Optional<RevisionLog.Manifest> checkpoint() {
    return Optional.ofNullable(manifest).map(ManifestFile::facts);
  }

  private void writeStream(String name, ByteBuffer data) throws IOException {
    SnapshotFiles.Entry entry = wanted.get(next);
    if (decoder == null) {
      SegmentInfo info =
          manifest.segments().stream()
              .filter(one -> one.streamName().equals(name) && one.streamBytes() == entry.length())
              .findFirst()
              .orElseThrow(() -> new IOException("the received manifest does not list " + name));
      long skipped = splices ? ownRevision() : StreamDecoder.KEEP_ALL;
      decoder = new StreamDecoder(files, info, Path.of(name), skipped, this::allocate);
    }
    decoder.write(data);
    if (decoder.isComplete()) {
      sealInBackground(contentOf(entry), manifest.facts().index(), decoder);
      decoder = null;
    }
  }

  private ActiveSegment allocate(SegmentSize size) throws IOException {
    // The streams are in revision order, so all later ones will be stored too.
    long later = wanted.stream().skip(next + 1L).mapToLong(SnapshotFiles.Entry::length).sum();
    requireSpace(size.fileBytesEstimate() + later);
    return files.create(size);
  }

  private long ownRevision() {
    return own.manifest().facts().revision();
  }

  /**
   * Half of the reserve may be used, so that a member can join a cluster whose disks are full. A
   * small snapshot may use more, because a member that has stopped taking entries has only half.
   */
  private void requireSpace(long bytes) throws NoSpaceException {
    long reserve = store.space().reserveBytes();
    long needed = bytes + Math.clamp(bytes, reserve / 8, reserve / 2);
    files.guarded().makeRoom(needed);
    long free = store.space().measure();
    if (free < needed) {
      throw new NoSpaceException(
          "No space left on device: the rest of the snapshot needs at least %d free bytes in %s,"
                  .formatted(needed, files.directory())
              + " and the volume has %d; enlarge the volume, or replace this member"
                  .formatted(free),
          needed - free);
    }
  }

  private void sealInBackground(String content, long index, StreamDecoder complete)
      throws IOException {
    SegmentedRevisionLog.await(sealing);
    Runnable seal =
        () -> {
          try (complete) {
            received.add(content, index, complete);
          } catch (IOException e) {
            throw new CompletionException(NoSpaceException.from(e));
          }
        };
    sealing = CompletableFuture.runAsync(seal, store.sealer());
  }

  private void awaitComplete() throws IOException {
    if (next < wanted.size() || manifest == null) {
      throw new IOException("received the end of the snapshot, but files are missing");
    }
    SegmentedRevisionLog.await(sealing);
  }

  @Override
  public OptionalLong findContradiction() throws IOException {
    awaitComplete();
    Map<String, Segment> rebuilt = received.retainSegments();
    SegmentSet current = store.chain().pin();
    try {
      RecordComparison comparison =
          new RecordComparison(
              current,
              Math.max(
                  own.manifest().facts().compactRevision(), manifest.facts().compactRevision()));
      for (SegmentInfo info : manifest.segments()) {
        if (ownByContent.containsKey(info.content())) {
          continue;
        }
        StreamRows rows = rows(rebuilt.get(info.content()), info.content());
        store.work().advance(WorkStep.REBUILD, rows.bytes().length);
        OptionalLong revision = comparison.firstDifference(rows);
        if (revision.isPresent()) {
          received.clear();
          return revision;
        }
      }
      return OptionalLong.empty();
    } finally {
      current.release();
      rebuilt.values().forEach(Segment::release);
    }
  }

  private StreamRows rows(Segment segment, String content) throws IOException {
    return isWhole(segment, content) ? StreamRows.of(segment) : received.rows(content);
  }

  @Override
  public void finish(Path directory) throws IOException {
    awaitComplete();
    Map<String, Segment> rebuilt = received.retainSegments();
    List<Segment> written = new ArrayList<>();
    try {
      Map<String, Segment> local = new HashMap<>(rebuilt);
      local.putAll(ownByContent);
      List<Segment> chain = chain(local, written);
      received.prepare(chain);
      List<SegmentInfo> infos = chain.stream().map(Segment::info).toList();
      files.guarded().check();
      try (FileChannel out = PrivateFiles.write(directory.resolve(FileNames.PREPARED_MANIFEST))) {
        Channels.newOutputStream(out).write(new ManifestFile(manifest.facts(), infos).encode());
      }
    } catch (SnapshotSplice.RefusedException refused) {
      received.refuseSplice();
      throw refused;
    } finally {
      rebuilt.values().forEach(Segment::release);
      written.forEach(Segment::release);
    }
  }

  /** Returns the segments of the new state, and adds those that it creates to {@code written}. */
  private List<Segment> chain(Map<String, Segment> local, List<Segment> written)
      throws IOException {
    List<String> contents = manifest.segments().stream().map(SegmentInfo::content).toList();
    if (contents.stream().allMatch(content -> isWhole(local.get(content), content))) {
      return contents.stream().map(local::get).toList();
    }
    if (!splices) {
      throw new IOException("the received manifest lists a segment that has not arrived");
    }
    store.work().begin(WorkStep.REBUILD, 0);
    List<Segment> newer = new ArrayList<>();
    try (SnapshotSplice splice = new SnapshotSplice(files, store.work(), own, manifest.facts())) {
      for (String content : contents) {
        Segment segment = local.get(content);
        StreamRows rows = rows(segment, content);
        splice.compare(rows);
        if (rows.main(rows.count() - 1) > ownRevision()) {
          // The own revision never decreases, so none of these records was skipped.
          newer.add(Objects.requireNonNull(segment));
        }
      }
      splice.writeSubstitutes(written);
    }
    if (!newer.isEmpty() && newer.getFirst().table().main(0) <= ownRevision()) {
      // The member has applied more of its log since this stream arrived.
      written.add(SegmentTruncation.above(ownRevision(), newer.removeFirst(), files));
    }
    List<Segment> chain = new ArrayList<>(own.segments());
    chain.addAll(written);
    chain.addAll(newer);
    return List.copyOf(chain);
  }

  private static boolean isWhole(Segment segment, String content) {
    return segment != null && segment.info().content().equals(content);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (decoder != null) {
      decoder.close();
    }
    try {
      sealing.join();
    } catch (CompletionException notKept) {
      // The next attempt asks for that stream again.
    } finally {
      own.release();
      received.leave();
    }
  }
}
