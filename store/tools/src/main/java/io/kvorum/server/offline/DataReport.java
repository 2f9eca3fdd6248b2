package io.kvorum.server.offline;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.files.SetAside;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.mvcc.segment.StoreSurvey;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** Reads the data directory of a stopped or killed member. The directory is locked meanwhile. */
public final class DataReport {
  private final Path dataDirectory;
  private final Path walDirectory;
  private final PrintStream out;

  /**
   * @param walDirectory where the log is; null for where the member had it
   */
  public DataReport(Path dataDirectory, Path walDirectory, PrintStream out) {
    this.dataDirectory = dataDirectory;
    this.walDirectory = walDirectory;
    this.out = out;
  }

  /** Prints each entry that is known to be committed and that the log still holds, in order. Returns a description of each range of older entries that damage has cost. */
  public List<String> dump(EntryPrinter lines) throws IOException, DataDirectory.RefusedException {
    try (DataDirectory directory = OfflineLog.lock(dataDirectory, walDirectory)) {
      OfflineLog log = OfflineLog.intact(directory);
      // Behind a snapshot that the log does not know, nothing more than it noted itself is certain.
      log.forEach(0, log.isSuperseded() ? log.wal().hardState().commit() : log.committed(), lines::print);
      return log.earlierDamage();
    }
  }

  /** Prints who the member is and how far it is, as one JSON object. It then fails if damage has cost current data. */
  public int inspect(WorkListener work) throws IOException, DataDirectory.RefusedException {
    try (DataDirectory directory = OfflineLog.lock(dataDirectory, walDirectory)) {
      OfflineLog log = OfflineLog.intact(directory);
      Optional<String> mixed = new StoreSurvey(directory.store()).replacedSegment();
      if (mixed.isPresent()) {
        throw new DataDirectory.RefusedException(mixed.get() + "; put back the files of one member and one time");
      }
      StoreCheck store = verifyStore(directory, work);
      ReadOnlyLog wal = log.wal();
      RevisionLog.Manifest checkpoint = log.checkpoint();
      MachineState machine = MachineState.parseFrom(checkpoint.machineState());
      out.printf(
          "{\"cluster_id\":\"%s\",\"member_id\":\"%s\",\"term\":%d,\"commit\":%d,\"first_index\":%d,\"last_index\":%d,\"last_term\":%d,"
              + "\"checkpoint\":{\"index\":%d,\"term\":%d,\"revision\":%d,\"members\":%d},\"revision\":%d,\"compact_revision\":%d,\"size_bytes\":%d,\"set_aside\":%s}%n",
          MemberIds.hex(log.genesis().clusterId()), MemberIds.hex(log.genesis().memberId()), log.summary().term(), log.committed(),
          wal.firstIndex(), wal.lastIndex(), wal.lastIndex() < wal.firstIndex() ? checkpoint.term() : wal.term(wal.lastIndex()),
          checkpoint.index(), checkpoint.term(), checkpoint.revision(), machine.getMembersCount(),
          checkpoint.revision(), checkpoint.compactRevision(), store.sizeBytes(), setAside(directory));
      out.flush();
      if (!store.damage().isEmpty()) {
        throw new DamagedDataException(store.damage().getFirst());
      }
    }
    return 0;
  }

  /** Describes the two directories in which repairs keep what they have replaced. */
  private static JsonArray setAside(DataDirectory directory) throws IOException {
    JsonArray places = new JsonArray();
    for (Path parent : List.of(directory.store(), directory.log())) {
      List<SetAside.Batch> batches = new SetAside(parent, InstantSource.system()).list().stream().filter(batch -> !batch.files().isEmpty()).toList();
      JsonObject place = new JsonObject();
      place.addProperty("directory", parent.resolve(SetAside.NAME).toString());
      place.addProperty("files", batches.stream().mapToInt(batch -> batch.files().size()).sum());
      place.addProperty("bytes", batches.stream().mapToLong(SetAside.Batch::bytes).sum());
      batches.stream().findFirst().ifPresent(oldest -> place.addProperty("next_expiry", oldest.expires().toString()));
      places.add(place);
    }
    return places;
  }

  /** The size of the store, and the damage that has cost current data. */
  private record StoreCheck(long sizeBytes, List<String> damage) {}

  private static StoreCheck verifyStore(DataDirectory directory, WorkListener work) throws IOException, DataDirectory.RefusedException {
    ReadOnlyRevisionLog segments = ReadOnlyRevisionLog.open(directory.store(), work);
    try (MvccStore store = VersionedStore.open(segments, directory.store(), work)) {
      if (segments.gaps().isEmpty() && OfflineMember.currentLostPuts(segments, store).isEmpty()) {
        return new StoreCheck(segments.sizeBytes(), List.of());
      }
    }
    // The WAL may have replaced or deleted the damaged values.
    try (OfflineMember member = OfflineMember.open(directory, work)) {
      return new StoreCheck(segments.sizeBytes(), member.damage());
    }
  }
}
