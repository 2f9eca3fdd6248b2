package io.kvorum.server.offline;

import com.google.protobuf.ByteString;
import io.kvorum.bbolt.BoltWriter;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.server.backup.DiskFullErrors;
import io.kvorum.server.cli.GoQuoting;
import io.kvorum.server.cli.OutputOptions;
import io.kvorum.server.migrate.FrozenState;
import io.kvorum.server.migrate.Progress;
import io.kvorum.server.migrate.SnapshotWriter;
import io.kvorum.server.offline.OfflineMember.Finding;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum export}: an etcd snapshot from the data directory of a member that does not run; of one that runs, {@code etcdctl snapshot save} takes it. */
@Command(
    name = "export",
    description = "Writes an etcd snapshot from the data of a stopped member, for etcdutl snapshot restore or kvorum import.")
public final class ExportCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "DATADIR", description = "the member's data directory")
  private Path dataDir;

  @Parameters(index = "1", paramLabel = "FILE", description = "the snapshot file to create; only its owner can read it")
  private Path file;

  @Option(names = "--wal-dir", paramLabel = "DIR", description = "the WAL directory, if it was moved after the member stopped")
  private Path walDir;

  @Option(names = "--skip-damaged", description = "if current data is damaged, save all intact keys, and list the keys that are lost or uncertain")
  private boolean skipDamaged;

  @Mixin private OutputOptions output;

  private final PrintStream out;
  private final PrintStream err;

  /**
   * @param out the result
   * @param err progress
   */
  public ExportCommand(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  @Override
  public Integer call() throws IOException, DataDirectory.RefusedException {
    try (DataDirectory directory = OfflineLog.lock(dataDir, walDir);
        OfflineMember member = OfflineMember.open(directory, WorkListener.NONE);
        FrozenState state = member.freeze()) {
      if (!skipDamaged && !member.damage().isEmpty()) {
        throw new DamagedDataException(member.damage().getFirst() + ". Export another member, or add --skip-damaged to save the intact keys and list the others");
      }
      Stream.concat(member.damage().stream(), member.warnings().stream()).forEach(text -> err.println("export: warning: " + text));
      if (state.machine().getStandby().getSeeding()) {
        err.println("export: this member of a standby was stopped while it loaded a snapshot, so it has no consistent data; start it and let it finish");
        return 1;
      }
      if (member.uncertain() > 0) {
        err.println("export: warning: " + member.uncertain() + " entries at the end of the log are left out: this member does not know whether they were committed");
      }
      BoltWriter writer = SnapshotWriter.of(state);
      BoltWriter.Layout layout = writer.plan();
      Progress progress = new Progress(err, "exporting", layout.bytes(), System::nanoTime);
      try {
        SnapshotWriter.write(writer, layout, file, progress);
      } catch (IOException failed) {
        throw DiskFullErrors.explain(failed, file, "the export", layout.bytes(), "file");
      }
      progress.end();
      listFindings(member);
      long hash = Integer.toUnsignedLong(state.view().hash(0).hash());
      String text = "exported revision %d, log index %d, content hash (HashKV) %d into %s".formatted(state.view().revision(), state.index(), hash, file);
      out.println(output.either(text, Map.of("revision", state.view().revision(), "index", state.index(), "contentHash", hash)));
      return 0;
    }
  }

  private void listFindings(OfflineMember member) {
    Map<Finding, Long> counts = new EnumMap<>(Finding.class);
    member.forEachFinding(
        (finding, key) -> {
          counts.merge(finding, 1L, Long::sum);
          String state = finding.name().toLowerCase(Locale.ROOT);
          ByteString name = ByteString.copyFrom(key);
          out.println(output.either(state + " " + GoQuoting.quote(name), Map.of("state", state, "key", name)));
        });
    if (!member.damage().isEmpty()) {
      err.printf(
          "export: warning: the snapshot is incomplete: %d keys are lost, and %d are uncertain because a newer change to them may be lost%n",
          counts.getOrDefault(Finding.LOST, 0L), counts.getOrDefault(Finding.UNCERTAIN, 0L));
    }
  }
}
