package io.kvorum.server.backup;

import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.Repository;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Looks up entries in the log of a chain. It reads only the chunks that can hold them. */
final class ChainLog {
  private final Repository repository;
  private final Chain chain;

  ChainLog(Repository repository, Chain chain) {
    this.repository = repository;
    this.chain = chain;
  }

  /** Returns the entries from one index to another, inclusive, as far as the chain has them. */
  List<Entry> entries(long first, long last) throws IOException {
    List<Entry> found = new ArrayList<>();
    for (BackupManifest.LogChunk chunk : chain.log()) {
      if (chunk.lastIndex() >= first && chunk.firstIndex() <= last) {
        read(chunk).stream()
            .filter(entry -> entry.index() >= first && entry.index() <= last)
            .forEach(found::add);
      }
    }
    return found;
  }

  boolean contains(Entry entry) throws IOException {
    return entries(entry.index(), entry.index()).stream().anyMatch(own -> isSame(own, entry));
  }

  /**
   * Returns the last entry with a time before the first one that is later than the limit. A
   * leader's first entry has no time and no data, so it is equal in many histories.
   */
  Optional<Entry> lastWithTime(long limitMillis) throws IOException {
    for (BackupManifest.LogChunk chunk : chain.log().reversed()) {
      if (chunk.firstTime().toEpochMilli() <= limitMillis) {
        Optional<Entry> found =
            read(chunk).stream()
                .takeWhile(entry -> entry.timeMillis() <= limitMillis)
                .filter(entry -> entry.timeMillis() > 0)
                .reduce((_, later) -> later);
        if (found.isPresent()) {
          return found;
        }
      }
    }
    return Optional.empty();
  }

  static boolean isSame(Entry one, Entry other) {
    return one.term() == other.term()
        && one.timeMillis() == other.timeMillis()
        && Arrays.equals(one.data(), other.data());
  }

  List<Entry> read(BackupManifest.LogChunk chunk) throws IOException {
    List<Entry> entries = new ArrayList<>();
    LogChunks.read(new ByteArrayInputStream(Restoring.readWhole(repository, chunk)), entries::add);
    return entries;
  }
}
