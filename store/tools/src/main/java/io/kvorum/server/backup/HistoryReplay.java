package io.kvorum.server.backup;

import static io.kvorum.protocol.mvccpb.Event.EventType.DELETE;
import static io.kvorum.protocol.mvccpb.Event.EventType.PUT;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.BackupState;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.cluster.Genesis;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/**
 * Rebuilds a compacted history in a scratch store, and reports each change before a later
 * compaction in the log removes it. It begins with the checkpoint of a full backup or of a member,
 * which has the history since the compaction before it, and applies the deltas and a member's WAL.
 */
public final class HistoryReplay implements AutoCloseable {
  private static final int PAGE_EVENTS = 64;

  /** Takes changes in order. Their time is 0 if it is unknown. */
  public interface Sink {
    void take(List<Event> events, long millis) throws IOException;
  }

  private final Path directory;
  private final KeyRange range;
  private final long last;
  private final boolean previous;
  private final Sink sink;
  private long next;
  private long oldest;
  private MvccStore store;
  private LogReplay log;

  /** Reports the changes of a range from the first revision to the last, and stops there. */
  public HistoryReplay(
      Path directory, KeyRange range, long first, long last, boolean previous, Sink sink) {
    this.previous = previous;
    this.directory = directory;
    this.range = range;
    this.next = first;
    this.last = last;
    this.sink = sink;
  }

  /** Begins with a chain of backups. */
  public void read(Repository backups, Chain chain, PrintStream err) throws IOException {
    var full = chain.full().manifest();
    new Restoring(backups, chain, new Target.AtRevision(full.span().fromRevision()), err)
        .run(directory.resolve("store"), directory.resolve("received"));
    store = VersionedStore.open(directory.resolve("store"), MvccOptions.DEFAULT);
    byte[] state = Restoring.readWhole(backups, full.state().orElseThrow());
    begin(BackupState.parseFrom(state).getGenesis());
    for (var backup : chain.backups()) {
      for (var chunk : backup.manifest().log()) {
        for (Entry entry : new ChainLog(backups, chain).read(chunk)) {
          if (!apply(entry)) {
            return;
          }
        }
      }
      if (store.revision() != backup.manifest().span().toRevision()) {
        throw new IOException("backup " + backup.id() + " is inconsistent; run kvorum verify");
      }
    }
  }

  /** Continues the chain with the WAL of each endpoint that provably has the same history. */
  public void follow(Repository backups, Chain chain, Session session, PrintStream err) {
    var end = chain.last().manifest().span();
    for (int i = 0; i < session.endpoints().size() && store.revision() < last; i++) {
      try (Source member = Source.of(session.cluster, session.limits, session.endpoints().get(i));
          RunningBackup wal = RunningBackup.begin(member, "", end.toIndex(), end.term())) {
        DeltaBase.check(backups, chain, wal);
        applyAll(wal);
      } catch (IOException failed) {
        err.println("warning: cannot read the WAL after the last backup: " + failed.getMessage());
      }
    }
  }

  /** Begins with a member's first entry if it still has that, and else with its checkpoint. */
  public void readMember(Session session) throws IOException {
    Path received = Files.createDirectories(directory.resolve("received"));
    store = VersionedStore.open(directory.resolve("store"), MvccOptions.DEFAULT);
    try (Source member = Source.of(session.cluster, session.limits, session.lastUsed);
        RunningBackup wal = RunningBackup.begin(member, "", 0, 0)) {
      if (wal.entry(1).isEmpty()) {
        for (var file : wal.begun.getFilesList()) {
          Path copy = received.resolve(Path.of(file.getName()).getFileName());
          try (OutputStream out = Files.newOutputStream(copy)) {
            wal.copy(file, out, _ -> {});
          }
        }
        store.install(received);
      }
      begin(wal.begun.getGenesis());
      applyAll(wal);
    }
  }

  private void begin(ByteString founders) throws IOException {
    var genesis = Genesis.of(io.kvorum.protocol.internal.Genesis.parseFrom(founders));
    log = new LogReplay(store, genesis, new Target.AtRevision(last), 0, new HashMap<>());
    oldest = store.compactRevision();
    report(0);
  }

  private void applyAll(RunningBackup wal) throws IOException {
    wal.log(
        log.index() + 1,
        chunk -> {
          for (var entry : chunk.getEntriesList()) {
            apply(LogChunks.entry(entry));
          }
        });
  }

  private boolean apply(Entry entry) throws IOException {
    boolean more = log.apply(entry);
    report(entry.timeMillis() / 1_000 * 1_000);
    return more;
  }

  private void report(long millis) throws IOException {
    try (ReadView view = store.view()) {
      long main = Math.max(next, view.compactRevision());
      for (int sub = 0; main <= Math.min(last, view.revision()); ) {
        List<Record> page = new ArrayList<>();
        view.changes(main, sub, record -> page.add(record) && page.size() < PAGE_EVENTS);
        List<Event> events = new ArrayList<>();
        for (Record record : page) {
          if (record.main() <= last && range.contains(ByteString.copyFrom(record.key()))) {
            var event = Event.newBuilder().setKv(KeyValue.parseFrom(record.toByteArray()));
            boolean known = previous && record.main() > view.compactRevision();
            Record before = known ? view.getAt(record.key(), record.main() - 1) : null;
            if (before != null) {
              event.setPrevKv(KeyValue.parseFrom(before.toByteArray()));
            }
            events.add(event.setType(record.tombstone() ? DELETE : PUT).build());
          }
          sub = (int) record.sub() + 1;
        }
        sink.take(events, millis);
        main = page.size() < PAGE_EVENTS ? view.revision() + 1 : page.getLast().main();
      }
      next = Math.max(next, view.revision() + 1);
    }
  }

  /** Returns the oldest revision that the checkpoint had. */
  public long oldest() {
    return oldest;
  }

  /** Returns the state that was reached. The caller closes it first. */
  public ReadView view() throws IOException {
    if (log.state().getStandby().getSeeding()) {
      throw new IOException("the cluster was loading a snapshot then; choose another revision");
    }
    return store.view();
  }

  @Override
  public void close() {
    if (store != null) {
      store.close();
    }
  }
}
