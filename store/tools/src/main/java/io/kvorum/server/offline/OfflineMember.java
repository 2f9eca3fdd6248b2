package io.kvorum.server.offline;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog.LostPut;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.server.migrate.FrozenState;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * The state of a stopped or killed member, with all that it knows to be committed and can still
 * read. All changes happen in memory.
 *
 * <ol>
 *   <li>The segments are verified, and damaged values are replaced by empty ones.
 *   <li>The WAL is applied ({@link OfflineReplay}).
 *   <li>A key whose current value is damaged is deleted, so that no older value takes its place.
 *   <li>If the history has a hole, it is compacted at the newest revision.
 * </ol>
 */
final class OfflineMember implements AutoCloseable {
  /** What an export says about a key. */
  enum Finding {
    /** Its current value is damaged, so the key is left out. */
    LOST,
    /** It is exported as last known, but a lost change may have replaced, deleted or created it. */
    UNCERTAIN
  }

  private static final byte[] NO_END = {};
  private static final byte[] ALL = {0};

  private final MvccStore store;
  private final OfflineLog log;
  private final OfflineReplay replay;
  private final List<String> damage = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final NavigableMap<byte[], LostPut> lost = new TreeMap<>(Arrays::compareUnsigned);

  private OfflineMember(DataDirectory directory, ReadOnlyRevisionLog segments, MvccStore store)
      throws IOException, DataDirectory.RefusedException {
    this.store = store;
    MvccStore.Checkpoint at = store.checkpoint();
    this.log =
        new OfflineLog(
            directory,
            new RevisionLog.Manifest(
                at.index(), at.term(), at.revision(), store.compactRevision(), at.machineState()));
    log.requireStarted();
    lost.putAll(currentLostPuts(segments, store));
    this.replay = new OfflineReplay(log.genesis(), store, lost);
    for (ReadOnlyRevisionLog.Gap gap : segments.gaps()) {
      damage.add(gap.reason());
      replay.changesLostUpTo(gap.revision());
    }
    damage.addAll(log.damage());
    try {
      directory.requireLog();
    } catch (DataDirectory.RefusedException gone) {
      damage.add(gone.getMessage());
      replay.changesLostUpTo(store.revision());
    }
    replay.run(log);
    replay.firstUndecidable().ifPresent(damage::add);
    dropLostPuts(segments);
  }

  /** The caller keeps the directory open for as long as the result. */
  static OfflineMember open(DataDirectory directory, WorkListener work)
      throws IOException, DataDirectory.RefusedException {
    ReadOnlyRevisionLog segments = ReadOnlyRevisionLog.open(directory.store(), work);
    MvccStore store = VersionedStore.open(segments, directory.store(), work);
    try {
      return new OfflineMember(directory, segments, store);
    } catch (IOException | DataDirectory.RefusedException | RuntimeException failed) {
      store.close();
      throw failed;
    }
  }

  /** Returns the damaged puts that are the newest revisions of their keys. */
  static NavigableMap<byte[], LostPut> currentLostPuts(
      ReadOnlyRevisionLog segments, MvccStore store) {
    NavigableMap<byte[], LostPut> current = new TreeMap<>(Arrays::compareUnsigned);
    try (ReadView view = store.view()) {
      segments.forEachLostPut(put -> {
        byte[] key = put.substitute().key();
        if (isSame(view.get(key), put)) {
          current.put(key, put);
        }
      });
    }
    return current;
  }

  private static boolean isSame(Record record, LostPut put) {
    return record != null
        && record.main() == put.substitute().main()
        && record.sub() == put.substitute().sub();
  }

  private void dropLostPuts(ReadOnlyRevisionLog segments) {
    long[] inHistory = {0};
    try (ReadView view = store.view()) {
      long floor = view.compactRevision();
      segments.forEachLostPut(put -> {
        Record record = put.substitute();
        if (record.main() > floor || isSame(view.getAt(record.key(), floor), put)) {
          inHistory[0]++;
        }
      });
      long estimated = lost.values().stream().filter(put -> hasEstimatedVersion(view, put)).count();
      if (estimated > 0) {
        warnings.add(
            "the version and the create revision of "
                + estimated
                + " keys are estimates, because their previous values are damaged");
      }
      lost.values().removeIf(put -> !isSame(view.get(put.substitute().key()), put));
    }
    if (!lost.isEmpty()) {
      LostPut first = lost.firstEntry().getValue();
      damage.add(
          "the current values of %d keys are damaged, such as revision %d in %s"
              .formatted(lost.size(), first.substitute().main(), first.file()));
      WriteTxn txn = store.begin();
      lost.keySet().forEach(key -> txn.deleteRange(key, NO_END));
      txn.end();
      store.publish();
    }
    if ((inHistory[0] > 0 || !damage.isEmpty()) && store.revision() > store.compactRevision()) {
      store.compact(store.revision());
      store.publish();
      warnings.add(
          "a part of the history is damaged, so the snapshot is compacted at revision "
              + store.revision());
    }
  }

  private static boolean hasEstimatedVersion(ReadView view, LostPut put) {
    Record current = view.get(put.substitute().key());
    return !put.versionKnown()
        && current != null
        && !isSame(current, put)
        && current.createRevision() == put.substitute().createRevision();
  }

  /** Describes the damage that has cost current data. It is empty if the state is exact. */
  List<String> damage() {
    return List.copyOf(damage);
  }

  /** Describes the damage that has cost only history. */
  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Visits the lost keys, and then the uncertain ones. */
  void forEachFinding(BiConsumer<Finding, byte[]> visitor) {
    lost.keySet().forEach(key -> visitor.accept(Finding.LOST, key));
    try (ReadView view = store.view()) {
      for (Iterator<Record> all = view.scan(ALL, ALL, 0); !damage.isEmpty() && all.hasNext(); ) {
        Record record = all.next();
        if (replay.isUncertain(record)) {
          visitor.accept(Finding.UNCERTAIN, record.key());
        }
      }
      replay.skippedKeys().stream()
          .filter(key -> view.get(key) == null && !lost.containsKey(key))
          .forEach(key -> visitor.accept(Finding.UNCERTAIN, key));
    }
  }

  /** Returns all that was applied. The caller closes it before this member. */
  FrozenState freeze() {
    long index = log.committed();
    return new FrozenState(store.view(), replay.state(), index, log.summary().term(index));
  }

  /** Returns the number of entries at the end of the log that are left out as unproven. */
  long uncertain() {
    return log.uncertain();
  }

  @Override
  public void close() {
    store.close();
  }
}
