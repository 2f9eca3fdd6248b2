package io.kvorum.server.migrate;

import com.google.protobuf.ByteString;
import io.kvorum.bbolt.BoltFormatException;
import io.kvorum.bbolt.BoltReader;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * Makes a member's store from an etcd snapshot.
 *
 * <ol>
 *   <li>The digest is compared, unless that is not wanted.
 *   <li>The small buckets are read and checked.
 *   <li>The history is appended row by row; it ends at the highest revision that a row or a compaction mark tells of.
 *   <li>A checkpoint at log index 1 makes it durable: every member of the new cluster begins with the same one.
 *   <li>The store is opened as a member would, and its content hash taken.
 * </ol>
 */
public final class EtcdImport {
  private static final long FIRST_INDEX = 1;
  private static final long FIRST_TERM = 1;
  private static final long FIRST_REVISION = 1;

  private final PrintStream progress;
  private final LongSupplier nanoTime;
  private final boolean skipHashCheck;
  private final AuthChange authChange;
  private final WorkListener work;

  /** Changes the users and roles, in the form that MachineState.auth holds. */
  public interface AuthChange {
    ByteString apply(ByteString auth) throws IOException;
  }

  /**
   * What was imported.
   *
   * @param revision newest
   * @param compactRevision -1 for never
   * @param hash content hash at {@code revision}
   */
  public record Result(
      long puts, long deletions, int leases, int users, int roles, boolean authEnabled, long revision, long compactRevision, long keys, int hash) {}

  /**
   * @param progress where to tell how far it is
   * @param skipHashCheck take a file without digest, or with another one
   */
  public EtcdImport(PrintStream progress, LongSupplier nanoTime, boolean skipHashCheck) {
    this(progress, nanoTime, skipHashCheck, auth -> auth, WorkListener.NONE);
  }

  /** As the other constructor, with other users and roles than the snapshot's, and a listener for the progress. */
  public EtcdImport(PrintStream progress, LongSupplier nanoTime, boolean skipHashCheck, AuthChange authChange, WorkListener work) {
    this.work = work;
    this.authChange = authChange;
    this.progress = progress;
    this.nanoTime = nanoTime;
    this.skipHashCheck = skipHashCheck;
  }

  /**
   * Runs it.
   *
   * @param state who the members are
   * @param store an empty directory
   * @throws RefusedFileException when the file is not taken; the store is then useless
   */
  public Result run(SnapshotFile file, MachineState state, Path store) throws IOException {
    return run(file, state, store, FIRST_INDEX, FIRST_TERM);
  }

  /** As the other method, for a member that continues etcd's log after the entry with this index and term. */
  public Result run(SnapshotFile file, MachineState state, Path store, long index, long term) throws IOException {
    try {
      if (!skipHashCheck) {
        if (!file.hasDigest()) {
          throw new RefusedFileException("no digest at its end, so this is not a snapshot; to import a bare data file, add --skip-hash-check");
        }
        Progress checking = new Progress(progress, "checking", file.size(), nanoTime).reportingTo(work, WorkStep.CHECK_DIGEST);
        file.verify(checking);
        checking.end();
      }
      BoltReader reader = BoltReader.open(file);
      EtcdState found = EtcdState.read(reader);
      HistoryImport history = append(reader, found, state, file.size(), store, index, term);
      return opened(store, history, found);
    } catch (BoltFormatException damaged) {
      throw new RefusedFileException(damaged.getMessage());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private HistoryImport append(BoltReader reader, EtcdState found, MachineState state, long size, Path store, long index, long term) throws IOException {
    Progress importing = new Progress(progress, "importing", size, nanoTime).reportingTo(work, WorkStep.IMPORT);
    try (RevisionLog log = SegmentedRevisionLog.open(store, MvccOptions.DEFAULT)) {
      HistoryImport history = new HistoryImport(log, importing);
      reader.forEach(EtcdBuckets.KEY, history);
      long revision = Math.max(Math.max(FIRST_REVISION, history.lastMain()), found.compactRevision());
      MachineState whole = state.toBuilder().setAuth(authChange.apply(found.auth().toByteString())).addAllLeases(found.leases()).build();
      log.checkpoint(new RevisionLog.Manifest(index, term, revision, found.compactRevision(), whole.toByteArray()));
      importing.end();
      return history;
    }
  }

  private Result opened(Path store, HistoryImport history, EtcdState found) throws IOException {
    try (MvccStore opened = VersionedStore.open(store, MvccOptions.DEFAULT.reportingTo(work));
        ReadView view = opened.view()) {
      work.begin(WorkStep.HASH, opened.sizeBytes());
      ReadView.HashResult hash = view.hash(0);
      // From the smallest possible key to the end.
      long keys = view.range(new RangeQuery(new byte[1], new byte[1], 0, 0, true)).count();
      return new Result(
          history.puts(), history.deletions(), found.leases().size(), found.auth().getUsersCount(), found.auth().getRolesCount(), found.auth().getEnabled(),
          view.revision(), view.compactRevision(), keys, hash.hash());
    }
  }
}
