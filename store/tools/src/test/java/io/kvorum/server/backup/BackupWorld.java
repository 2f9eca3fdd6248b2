package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.files.FailPoint;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.server.backup.repository.BackupFailPoints;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.offline.RestoreCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The commands about backups, run in this process against one repository, and what tests ask members. */
public final class BackupWorld {
  private static final long DEADLINE_SECONDS = 30;

  public final Path repository;

  /** Told what {@code backup} made durable. */
  public FailPoint failPoint = FailPoint.NONE;

  /** Of {@code backup}. */
  public Map<String, String> environment = Map.of();

  /** The clock of the commands, and of the directory's files. */
  public InstantSource clock = InstantSource.system();

  /** Wraps or replaces the directory. */
  public UnaryOperator<ObjectStore> storage = UnaryOperator.identity();

  private final List<String> more;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  /** @param more options of each command that says where the repository is */
  public BackupWorld(Path repository, String... more) {
    this.repository = repository;
    this.more = List.of(more);
  }

  /** The result of a command that must end so. */
  public JsonObject run(int code, String... arguments) {
    return runAt(repository.toString(), code, arguments);
  }

  /** As {@link #run}, with another name for the repository. */
  public JsonObject runAt(String destination, int code, String... arguments) {
    out.reset();
    err.reset();
    PrintStream stdout = new PrintStream(out, true, UTF_8);
    PrintStream stderr = new PrintStream(err, true, UTF_8);
    int words = arguments[1].startsWith("-") ? 1 : 2;
    RepositoryCommand command =
            switch (String.join(" ", Arrays.copyOf(arguments, words))) {
              case "backup" -> new BackupCommand(stdout, stderr, environment, this::reached);
              case "backup list" -> new BackupListCommand(stdout, stderr, environment);
              case "backup delete" -> new BackupDeleteCommand(stdout, stderr, environment, this::stamp);
              case "backup run" -> new BackupRunCommand(stdout, stderr, environment, this::reached);
              case "backup prune" -> new BackupPruneCommand(stdout, stderr, Map.of(), this::reached);
              case "restore" -> new RestoreCommand(stdout, stderr, environment);
              case "verify" -> new VerifyCommand(stdout, stderr, Map.of());
              default -> throw new IllegalArgumentException(arguments[0]);
            };
    command.destination = new DestinationOptions(clock, storage);
    CommandLine line = new CommandLine(command);
    line.setErr(new PrintWriter(stderr, true, UTF_8));
    List<String> all = new ArrayList<>(Arrays.asList(arguments).subList(words, arguments.length));
    all.add("--destination=" + destination);
    all.add("--json");
    all.addAll(more);
    int found = line.execute(all.toArray(String[]::new));
    assertThat(found).as(String.join(" ", arguments) + "\n" + out.toString(UTF_8) + err.toString(UTF_8)).isEqualTo(code);
    String[] lines = out.toString(UTF_8).split("\n");
    return JsonParser.parseString(lines[lines.length - 1]).getAsJsonObject();
  }

  private void reached(String point) {
    stamp(point);
    failPoint.reached(point);
  }

  private void stamp(String point) {
    if (point.equals(BackupFailPoints.FOLDER_BEFORE_RENAME) && !clock.equals(InstantSource.system())) {
      try {
        for (Path file : files(".partial")) {
          Files.setLastModifiedTime(file, FileTime.from(clock.instant()));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Copies one of the repositories in {@code mixed-chains}, which tests of other modules read from a jar. */
  public static Path copyOfMixed(String name, Path parent) throws Exception {
    URI source = BackupWorld.class.getResource("mixed-chains/" + name).toURI();
    Path to = parent.resolve(name);
    try (FileSystem _ = source.getScheme().equals("jar") ? FileSystems.newFileSystem(source, Map.of()) : null) {
      Path from = Path.of(source);
      try (Stream<Path> files = Files.walk(from)) {
        for (Path file : files.toList()) {
          Files.copy(file, to.resolve(from.relativize(file).toString()));
        }
      }
    }
    return to;
  }

  public String err() {
    return err.toString(UTF_8);
  }

  /** Bytes of all objects, manifests aside. */
  public long bytes() throws IOException {
    long bytes = 0;
    for (String kind : List.of("segments", "log", "state")) {
      for (Path file : files(kind)) {
        bytes += Files.size(file);
      }
    }
    return bytes;
  }

  public List<Path> files(String kind) throws IOException {
    Path folder = repository.resolve(kind);
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  public static long put(ManagedChannel channel, String key, int bytes, long lease) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFrom(new byte[bytes])).setLease(lease).build();
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS).put(put).getHeader().getRevision();
  }

  public static long put(ManagedChannel channel, String key, int bytes) {
    return put(channel, key, bytes, 0);
  }

  /** All keys with their values, versions and revisions, as of a revision (0 for the newest). */
  public static List<?> everything(ManagedChannel channel, long revision) {
    RangeRequest all = RangeRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1])).setRangeEnd(ByteString.copyFrom(new byte[1])).setRevision(revision).build();
    RangeResponse answer = KVGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS).range(all);
    return answer.getKvsList();
  }

  public static long hash(ManagedChannel channel, long revision) {
    return Integer.toUnsignedLong(
        MaintenanceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
            .getHash());
  }

  /** Returns the ids that the list marks for a wrong clock. */
  List<String> misdated() {
    return run(0, "backup", "list").getAsJsonArray("backups").asList().stream()
        .map(entry -> entry.getAsJsonObject())
        .filter(entry -> entry.has("wrongClock"))
        .map(entry -> entry.get("id").getAsString())
        .toList();
  }
}
