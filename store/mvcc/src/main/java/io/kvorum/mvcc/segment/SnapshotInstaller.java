package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Makes a snapshot the durable state.
 *
 * <p>(1) The manifest in the given directory is read. (2) Each segment that it names is taken from what is here by content. After a {@link SnapshotReception} all
 * of them are; a restore leaves their records streams in the directory instead, which are rebuilt and sealed. (3) A manifest with the local files is written: from
 * here on a restart finds the new state, before it the old one.
 */
final class SnapshotInstaller {
  private static final int BLOCK_BYTES = 256 << 10;

  private final SegmentFiles files;
  private final WorkListener work;

  SnapshotInstaller(SegmentFiles files, WorkListener work) {
    this.work = work;
    this.files = files;
  }

  /**
   * @param received the directory with the manifest and the streams that are not here
   * @param here sealed segments by content; the caller keeps them alive
   * @return what is durable now, with references for the caller
   * @throws StoreCorruptException if a file is missing or does not match
   */
  Checkpointer.Durable install(Path received, Map<String, Segment> here) throws IOException {
    ManifestFile offered = readManifest(received);
    work.begin(WorkStep.REBUILD, offered.segments().stream().filter(info -> !here.containsKey(info.content())).mapToLong(SegmentInfo::streamBytes).sum());
    List<Segment> segments = new ArrayList<>();
    boolean installed = false;
    try {
      for (SegmentInfo info : offered.segments()) {
        Segment known = here.get(info.content());
        segments.add(known != null ? known.retain() : rebuild(received.resolve(info.streamName()), info));
        files.failPoint().reached(FailPoints.INSTALL_SEGMENT);
      }
      files.failPoint().reached(FailPoints.INSTALL_BEFORE_MANIFEST);
      ManifestFile manifest = new ManifestFile(offered.facts(), segments.stream().map(Segment::info).toList());
      files.writeManifest(manifest);
      installed = true;
      files.failPoint().reached(FailPoints.INSTALL_AFTER_MANIFEST);
      return new Checkpointer.Durable(manifest, segments);
    } finally {
      if (!installed) {
        segments.forEach(Segment::release);
      }
    }
  }

  private static ManifestFile readManifest(Path received) throws IOException {
    try (var content = Files.list(received)) {
      List<Path> manifests = content.filter(file -> file.getFileName().toString().startsWith(FileNames.SHIPPED_MANIFEST)).toList();
      if (manifests.size() != 1) {
        throw new StoreCorruptException(received, "holds " + manifests.size() + " manifests, not one");
      }
      return ManifestFile.decode(ManifestFile.bytes(manifests.getFirst()), manifests.getFirst());
    }
  }

  private Segment rebuild(Path stream, SegmentInfo info) throws IOException {
    if (!CheckedFiles.exists(stream)) {
      throw new StoreCorruptException(stream, "the received manifest names this file and it is missing");
    }
    try (FileChannel channel = FileChannel.open(stream, StandardOpenOption.READ);
        StreamDecoder decoder = new StreamDecoder(files, info, stream, StreamDecoder.KEEP_ALL, files::create)) {
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      while (channel.read(block.clear()) >= 0) {
        decoder.write(block.flip());
        work.advance(WorkStep.REBUILD, block.limit());
      }
      if (!decoder.isComplete()) {
        throw new StoreCorruptException(stream, "is " + channel.size() + " bytes long, the received manifest says " + info.streamBytes());
      }
      return decoder.seal().orElseThrow();
    }
  }
}
