package io.kvorum.server.migrate;

import io.kvorum.bbolt.BoltReader;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredLease;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Reads a snapshot whose digest is correct, without making a store of it. */
public final class SnapshotReader implements AutoCloseable {
  private final SnapshotFile file;
  private final EtcdState state;

  /** Receives the rows of the history. */
  @FunctionalInterface
  public interface RowVisitor {
    void visit(SourceRow row) throws IOException;
  }

  private SnapshotReader(SnapshotFile file) throws IOException {
    if (!file.hasDigest()) {
      throw new RefusedFileException("the snapshot is incomplete: it has no digest at its end");
    }
    PrintStream silent =
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    file.verify(new Progress(silent, "checking", file.size(), System::nanoTime));
    this.file = file;
    this.state = EtcdState.read(BoltReader.open(file));
  }

  /** Verifies a snapshot. The reader closes the file. */
  public static SnapshotReader open(SnapshotFile file) throws IOException {
    try {
      return new SnapshotReader(file);
    } catch (IOException | RuntimeException failed) {
      file.close();
      throw failed;
    }
  }

  public SnapshotFile file() {
    return file;
  }

  public StoredAuth auth() {
    return state.auth();
  }

  public List<StoredLease> leases() {
    return state.leases();
  }

  /** Returns -1 if the store was never compacted. */
  public long compactRevision() {
    return state.compactRevision();
  }

  /**
   * Visits the history in revision order. A row with an empty key marks a revision that etcdutl has
   * bumped to.
   */
  public void forEachRow(RowVisitor visitor) throws IOException {
    // A reader visits each page once, so each pass needs its own.
    BoltReader reader = BoltReader.open(file);
    reader.forEach(
        EtcdBuckets.KEY,
        (key, value) -> {
          if (!EtcdBuckets.isRevision(key) || EtcdBuckets.sub(key) > Integer.MAX_VALUE) {
            throw new RefusedFileException("a row of the history has a key that is not a revision");
          }
          KeyValue.Builder pair =
              KeyValue.parseFrom(value).toBuilder().setModRevision(EtcdBuckets.main(key));
          visitor.visit(
              SourceRow.newBuilder()
                  .setPair(pair)
                  .setDelete(EtcdBuckets.isTombstone(key))
                  .setSub((int) EtcdBuckets.sub(key))
                  .build());
        });
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
