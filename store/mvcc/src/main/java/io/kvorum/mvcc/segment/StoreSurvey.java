package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Stream;

/** Finds intact files that disagree in the directory of a store that is not open. It only reads. */
public final class StoreSurvey {
  private final Path directory;

  /** The intact ones of the manifest and its copy. The store opens with the first. */
  private final SequencedMap<Path, ManifestFile> manifests = new LinkedHashMap<>();

  private final Set<String> named = new HashSet<>();
  private final List<Path> unlisted;

  /**
   * @throws NewerFormatException if a newer version has written the manifest or its copy
   */
  public StoreSurvey(Path directory) throws IOException {
    this.directory = directory;
    for (Path file : StoreDirectory.manifests(directory)) {
      try {
        Optional.ofNullable(ManifestFile.read(file)).ifPresent(found -> manifests.put(file, found));
      } catch (StoreCorruptException damaged) {
        // A damaged file contradicts nothing.
      }
    }
    manifest().segments().forEach(info -> named.add(info.dataName()));
    for (Receipt receipt : Receipt.readAll(directory)) {
      receipt.segment().ifPresent(info -> named.add(info.dataName()));
    }
    this.unlisted = manifests.isEmpty() ? List.of() : UnlistedSegments.in(directory, named);
  }

  private ManifestFile manifest() {
    return manifests.isEmpty() ? ManifestFile.EMPTY : manifests.firstEntry().getValue();
  }

  /** Returns the checkpoints of the intact manifests. The store opens with the first. */
  public SequencedMap<Path, RevisionLog.Manifest> checkpoints() {
    SequencedMap<Path, RevisionLog.Manifest> checkpoints = new LinkedHashMap<>();
    manifests.forEach((file, manifest) -> checkpoints.put(file, manifest.facts()));
    return checkpoints;
  }

  /**
   * Describes a listed segment of which no file is left, if an unlisted one may have taken its
   * place. The store deletes a segment only after both manifests have dropped it, so no crash
   * explains that.
   */
  public Optional<String> replacedSegment() throws IOException {
    if (unlisted.isEmpty()) {
      return Optional.empty();
    }
    Set<Path> present = Set.copyOf(CheckedFiles.list(directory));
    for (SegmentInfo info : manifest().segments()) {
      Path side = directory.resolve(info.sideName());
      if (Stream.of(directory.resolve(info.dataName()), side, FileCopies.copyOf(side))
          .noneMatch(present::contains)) {
        return Optional.of(
            "%s lists the segment %s, which is gone, and does not list %s"
                .formatted(
                    manifests.firstEntry().getKey(),
                    info.dataName(),
                    unlisted.getFirst().getFileName()));
      }
    }
    return Optional.empty();
  }

  /** Describes an unlisted segment that holds another history than the listed ones. */
  public Optional<String> foreignSegment() throws IOException {
    return UnlistedSegments.difference(unlisted, directory, manifest())
        .map(found -> found + " than the segments of " + manifests.firstEntry().getKey());
  }

  /**
   * A file that is newer than the manifest, and a log entry that was applied before it was written.
   */
  public record NewerFile(Path file, long appliedIndex) {}

  /** A crash during a checkpoint leaves such a file, and so does putting back an older manifest. */
  public Optional<NewerFile> newerFile() throws IOException {
    long index = manifest().facts().index();
    var copy = manifests.lastEntry();
    if (copy != null && copy.getValue().facts().index() > index) {
      return Optional.of(new NewerFile(copy.getKey(), copy.getValue().facts().index()));
    }
    return unlisted.isEmpty()
        ? Optional.empty()
        : UnlistedSegments.beyond(directory, manifest(), named).stream()
            .findFirst()
            .map(file -> new NewerFile(file, index + 1));
  }

  /**
   * Describes a segment of another store, listed or not, that holds another history than this one.
   */
  public Optional<String> differenceOf(Path otherStore) throws IOException {
    return UnlistedSegments.difference(
        UnlistedSegments.in(otherStore, Set.of()), directory, manifest());
  }
}
