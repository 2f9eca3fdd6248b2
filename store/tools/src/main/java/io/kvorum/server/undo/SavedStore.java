package io.kvorum.server.undo;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.backup.BucketOptions;
import io.kvorum.server.backup.DestinationOptions;
import io.kvorum.server.backup.ForkCheck;
import io.kvorum.server.backup.Restoring;
import io.kvorum.server.backup.Selection;
import io.kvorum.server.backup.TimeCheck;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.migrate.EtcdImport;
import io.kvorum.server.migrate.SnapshotFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The backup or etcd snapshot that the options name, restored into a scratch directory. */
final class SavedStore implements AutoCloseable {
  @Option(names = "--from-backup", paramLabel = "LOCATION", description = "read this repository")
  String backup;

  @Option(names = "--id", paramLabel = "NAME", description = "the backup (default: the newest)")
  String id;

  @Option(names = "--cluster", paramLabel = "ID", description = "whose backups to read")
  private String cluster;

  @Option(names = "--encryption-key-file", paramLabel = "FILE", description = "the backup's key")
  private Path keyFile;

  @Option(names = "--from-snapshot", paramLabel = "FILE", description = "read this etcd snapshot")
  Path snapshot;

  @Mixin private BucketOptions bucket;

  private MvccStore store;
  private ReadView view;

  /** Chooses the state as {@link Source#live} does. Its keys can be read until {@link #close}. */
  Source open(CommandContext shell, Path scratch, KeyRange range, long revision, long millis)
      throws IOException {
    Path directory = scratch.resolve("store");
    if (backup != null) {
      restore(shell, directory, revision, millis);
    } else if (millis != 0) {
      throw new IllegalArgumentException("a snapshot has no times; use --rev instead of --time");
    } else {
      try (SnapshotFile file = SnapshotFile.open(snapshot)) {
        if (!file.hasDigest()) {
          shell.err().println("warning: the snapshot has no checksum, so it may be damaged");
        }
        new EtcdImport(shell.err(), System::nanoTime, new EtcdImport.Options(!file.hasDigest(), 0))
            .run(file, MachineState.getDefaultInstance(), directory);
      }
    }
    store = VersionedStore.open(directory, MvccOptions.DEFAULT);
    view = store.view();
    long at = revision > 0 ? revision : view.revision();
    var rows = view.scan(range.key().toByteArray(), range.end().toByteArray(), at);
    Source.Keys keys = () -> rows.hasNext() ? KeyValue.parseFrom(rows.next().toByteArray()) : null;
    return new Source(backup != null ? "backup " + id : "the snapshot", at, millis, keys);
  }

  private void restore(CommandContext shell, Path directory, long revision, long millis)
      throws IOException {
    PrintStream err = shell.err();
    Path received = directory.resolveSibling("received");
    String time = millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    DestinationOptions location = new DestinationOptions(backup, keyFile, bucket);
    id = location.backupId(id, false);
    try (Repository backups = location.read(shell.environment())) {
      Selection chosen = Selection.of(backups, id, id == null, cluster, revision, time, err);
      var checked = TimeCheck.run(backups, chosen, id != null, received, err, WorkListener.NONE);
      checked.warning().ifPresent(warning -> err.println("warning: " + warning));
      chosen = checked.selection();
      Restoring restoring = new Restoring(backups, chosen.chain(), chosen.target(), err);
      long index = restoring.run(directory, received).index();
      if (id == null) {
        ForkCheck.run(backups, chosen, index, err);
        id = chosen.chain().last().id();
      }
    }
  }

  @Override
  public void close() {
    if (view != null) {
      view.close();
      store.close();
    }
  }
}
