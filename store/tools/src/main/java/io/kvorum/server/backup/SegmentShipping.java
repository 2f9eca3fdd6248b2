package io.kvorum.server.backup;

import io.kvorum.mvcc.segment.ShippedSegment;
import io.kvorum.protocol.v1.BackupDigestResponse;
import io.kvorum.protocol.v1.BackupFile;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.ObjectEncoder;
import io.kvorum.server.backup.repository.ObjectReference;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * Copies the segments of a full backup from a member to a repository.
 *
 * <ol>
 *   <li>Segments that earlier backups name are not requested again.
 *   <li>If an interrupted run has left objects, the member is asked for the digest of each other
 *       segment. That cannot identify a compressed object, which is found only after its download.
 *   <li>The rest is downloaded into scratch files, and compressed and hashed on the way. A second
 *       thread uploads one file while the next is downloaded, if both fit {@link
 *       #OVERLAP_BYTES_MAX}.
 * </ol>
 */
final class SegmentShipping {
  /** A backup needs this much scratch space, or that of the largest segment if it is larger. */
  static final long OVERLAP_BYTES_MAX = 256 << 20;

  private final Repository repository;
  private final RunningBackup running;
  private final BackupRun.Settings settings;
  private final LongConsumer onSent;
  private final List<PublishedBackup> known;
  private final Map<String, Segment> earlier = new HashMap<>();
  private final Map<String, Segment> shipped = new ConcurrentHashMap<>();

  private record Downloaded(
      String name,
      Path path,
      ObjectEncoder.Encoding encoding,
      ShippedSegment.Revisions revisions) {}

  /** The listener hears of the bytes of each upload, on the thread that made it. */
  SegmentShipping(
      Repository repository,
      List<PublishedBackup> known,
      RunningBackup running,
      BackupRun.Settings settings,
      LongConsumer onSent) {
    this.repository = repository;
    this.running = running;
    this.settings = settings;
    this.onSent = onSent;
    this.known = known;
  }

  /** Returns the manifest's entries for the files, in their order. */
  List<Segment> ship(List<BackupFile> files) throws IOException {
    Set<String> names = files.stream().map(BackupFile::getName).collect(Collectors.toSet());
    Set<String> unnamed =
        new HashSet<>(repository.compresses() ? List.of() : repository.hexes(Kind.SEGMENT));
    for (PublishedBackup backup : known) {
      if (backup.manifest().segments().isEmpty()) {
        continue;
      }
      for (ObjectReference object : repository.objects(backup)) {
        if (object instanceof Segment segment) {
          unnamed.remove(segment.hex());
          if (names.contains(segment.name())) {
            earlier.put(segment.name(), segment);
          }
        }
      }
    }
    boolean leftovers = !unnamed.isEmpty();
    List<BackupFile> missing = new ArrayList<>();
    for (BackupFile file : files) {
      Segment there = earlier.get(file.getName());
      Optional<Segment> found =
          there != null && repository.has(there)
              ? Optional.of(there)
              : leftovers ? leftover(file) : Optional.empty();
      found.ifPresentOrElse(
          segment -> shipped.put(file.getName(), segment), () -> missing.add(file));
    }
    send(missing);
    return files.stream().map(file -> shipped.get(file.getName())).toList();
  }

  private Optional<Segment> leftover(BackupFile file) throws IOException {
    BackupDigestResponse digest = running.digest(file);
    String hex = repository.hex(digest.getSha256().toByteArray());
    Segment segment =
        new Segment(
            file.getName(),
            hex,
            file.getLength(),
            0,
            digest.getFirstRevision(),
            digest.getLastRevision());
    return repository.has(segment) ? Optional.of(segment) : Optional.empty();
  }

  /** If a download fails, the running upload still ends, so that the next attempt finds it. */
  private void send(List<BackupFile> files) throws IOException {
    long total = files.stream().mapToLong(BackupFile::getLength).sum();
    Progress progress = Progress.unattended(settings.err(), "segments", total, System::nanoTime);
    try (ExecutorService uploader = BackgroundTasks.thread("backup-upload")) {
      Future<Void> upload = CompletableFuture.completedFuture(null);
      long uploadBytes = 0;
      for (BackupFile file : files) {
        if (uploadBytes + file.getLength() > OVERLAP_BYTES_MAX) {
          BackgroundTasks.await(upload);
        }
        Downloaded downloaded = download(file, progress);
        BackgroundTasks.await(upload);
        uploadBytes = Files.size(downloaded.path());
        upload = uploader.submit(() -> upload(downloaded));
      }
      BackgroundTasks.await(upload);
    }
    progress.end();
  }

  private Downloaded download(BackupFile file, Progress progress) throws IOException {
    // A damaged object is replaced in the form it had, which also mends the backups that name it.
    Segment damaged = earlier.get(file.getName());
    boolean compress = repository.compresses() && (damaged == null || damaged.isCompressed());
    Path path = Files.createTempFile(settings.scratch(), "kvorum-segment-", ".tmp");
    try {
      ObjectEncoder.Encoding encoding;
      // The default options truncate, which makes ext4 write the file to disk when it is closed.
      try (OutputStream out = Files.newOutputStream(path, StandardOpenOption.WRITE);
          ObjectEncoder encoder = new ObjectEncoder(out, compress)) {
        running.copy(file, encoder, progress::advance);
        encoding = encoder.finish();
      }
      Content object = Content.of(path);
      return new Downloaded(
          file.getName(),
          path,
          encoding,
          ShippedSegment.revisions((offset, into) -> read(object, encoding, offset, into)));
    } catch (IOException failed) {
      Files.deleteIfExists(path);
      List<Long> sizes = running.begun.getFilesList().stream().map(BackupFile::getLength).toList();
      long needed =
          Math.max(
              sizes.stream().mapToLong(Long::longValue).max().orElse(0),
              Math.min(OVERLAP_BYTES_MAX, sizes.stream().mapToLong(Long::longValue).sum()));
      throw DiskFullErrors.explain(
          failed, settings.scratch().getParent(), "the backup", needed, "--scratch");
    }
  }

  /** Only the table at the beginning of a segment is read, so little is decompressed. */
  private static int read(
      Content object, ObjectEncoder.Encoding encoding, long offset, ByteBuffer into)
      throws IOException {
    try (InputStream in = encoding.decode(object)) {
      in.skipNBytes(offset);
      byte[] bytes = in.readNBytes(into.remaining());
      into.put(bytes);
      return bytes.length == 0 ? -1 : bytes.length;
    }
  }

  private Void upload(Downloaded file) throws IOException {
    try {
      Repository.Kept kept = repository.put(Kind.SEGMENT, Content.of(file.path()), file.encoding());
      onSent.accept(kept.sentBytes());
      settings.failPoint().reached("backup.run.segment-kept");
      shipped.put(
          file.name(),
          new Segment(
              file.name(),
              kept.hex(),
              kept.bytes(),
              kept.compressedBytes(),
              file.revisions().first(),
              file.revisions().last()));
      return null;
    } finally {
      Files.deleteIfExists(file.path());
    }
  }
}
