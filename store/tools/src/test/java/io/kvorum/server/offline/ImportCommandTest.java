package io.kvorum.server.offline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredLease;
import io.kvorum.server.migrate.Exported;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ImportCommandTest {
  private static final Map<String, String> CREDENTIALS = Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret");

  @TempDir Path temp;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Path file;
  private int hash;

  @BeforeEach
  void snapshot() throws IOException {
    file = temp.resolve("saved.db");
    MachineState machine = MachineState.newBuilder().addLeases(StoredLease.newBuilder().setId(77).setTtl(600)).build();
    try (MvccStore store = VersionedStore.open(temp.resolve("source"), new MvccOptions(0, true, MvccOptions.DEFAULT.failPoint()))) {
      for (int i = 0; i < 20; i++) {
        WriteTxn txn = store.begin();
        txn.put(("k" + i % 7).getBytes(UTF_8), ("v" + i).getBytes(UTF_8), i % 7 == 3 ? 77 : 0);
        txn.end();
      }
      store.compact(12);
      store.publish();
      try (var view = store.view()) {
        hash = view.hash(15).hash();
      }
      Exported.state(file, store, machine);
    }
  }

  private int run(String... arguments) {
    CommandLine line = new CommandLine(new ImportCommand(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8), CREDENTIALS));
    line.setErr(new PrintWriter(err, true, UTF_8));
    line.setExecutionExceptionHandler(
        (failure, ignored, parsed) -> {
          err.writeBytes(String.valueOf(failure.getMessage()).getBytes(UTF_8));
          return 1;
        });
    return line.execute(arguments);
  }

  @Test
  void a_member_serves_what_was_imported() throws Exception {
    Path data = temp.resolve("m0");
    assertThat(run(file.toString(), "--name=m0", "--data-dir", data.toString(), "--initial-cluster-token=other", "--bump-revision=0")).as(err.toString(UTF_8)).isZero();
    assertThat(out.toString(UTF_8)).contains("7 keys", "1 leases", "revision 21, compacted at 12");
    assertThat(err.toString(UTF_8)).contains("checking: ", "importing: ");
    assertThat(temp.resolve("m0.importing")).doesNotExist();

    try (LoneMember member = new LoneMember(data)) {
      HashKVResponse at15 = MaintenanceGrpc.newBlockingStub(member.channel).hashKV(HashKVRequest.newBuilder().setRevision(15).build());
      assertThat(at15.getHash()).isEqualTo(hash);
      assertThat(at15.getCompactRevision()).isEqualTo(12);
      LeaseTimeToLiveResponse lease =
          LeaseGrpc.newBlockingStub(member.channel).leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(77).setKeys(true).build());
      assertThat(lease.getKeysList()).containsExactly(ByteString.copyFromUtf8("k3"));
      assertThat(lease.getTTL()).isBetween(500L, 700L);
      RangeRequest before = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k0")).setRevision(14).build();
      assertThat(KVGrpc.newBlockingStub(member.channel).range(before).getKvs(0).getValue().toStringUtf8()).isEqualTo("v7");
    }
  }

  private void assertNothingImported(String why) {
    assertThat(out.toString(UTF_8)).isEmpty();
    assertThat(err.toString(UTF_8)).contains(why);
    assertThat(temp.resolve("m0")).doesNotExist();
    assertThat(temp.resolve("m0.importing")).doesNotExist();
  }

  @Test
  void a_refused_file_leaves_nothing_behind() throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(4_096 * 2 + 30);
      bytes.write(0x55);
    }
    assertThat(run(file.toString(), "--data-dir", temp.resolve("m0").toString())).isEqualTo(1);
    assertNothingImported("expected sha256");
    err.reset();
    assertThat(run(file.toString(), "--skip-hash-check", "--data-dir", temp.resolve("m0").toString())).isEqualTo(1);
    assertNothingImported("page 2");
  }

  @Test
  void skip_existing_accepts_only_the_directory_of_the_same_member() throws IOException {
    String data = "--data-dir=" + temp.resolve("m0");
    assertThat(run(file.toString(), data, "--skip-existing")).isZero();
    Files.delete(file);
    assertThat(run(file.toString(), data, "--skip-existing")).isZero();
    assertThat(err.toString(UTF_8)).contains("already belongs to this member");
    assertThat(run(file.toString(), data, "--skip-existing", "--initial-cluster-token=other")).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("is not empty");
  }

  @Test
  @Tag("integration")
  void a_snapshot_is_read_from_a_bucket() throws IOException {
    byte[] snapshot = Files.readAllBytes(file);
    HttpServer bucket = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    bucket.createContext("/", exchange -> {
      try (exchange) {
        exchange.getResponseHeaders().add("ETag", "\"one-1\"");
        exchange.getResponseHeaders().add("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT");
        if (!exchange.getRequestURI().getPath().equals("/bucket/etcd/saved.db")) {
          exchange.sendResponseHeaders(404, -1);
        } else if (exchange.getRequestMethod().equals("HEAD")) {
          exchange.getResponseHeaders().add("Content-Length", Integer.toString(snapshot.length));
          exchange.sendResponseHeaders(200, -1);
        } else {
          exchange.sendResponseHeaders(200, snapshot.length);
          exchange.getResponseBody().write(snapshot);
        }
      }
    });
    bucket.start();
    try {
      String endpoint = "--s3-endpoint=http://127.0.0.1:" + bucket.getAddress().getPort();
      String data = "--data-dir=" + temp.resolve("m0");
      assertThat(run("s3://bucket/etcd/other.db", endpoint, "--s3-path-style", data)).isEqualTo(1);
      assertNothingImported("s3://bucket/etcd/other.db does not exist");
      assertThat(run("s3://bucket/etcd/saved.db", endpoint, "--s3-path-style", data)).as(err.toString(UTF_8)).isZero();
    } finally {
      bucket.stop(0);
    }
    assertThat(out.toString(UTF_8)).contains("7 keys", "revision 21, compacted at 12");
    try (Stream<Path> files = Files.walk(temp.resolve("m0"))) {
      assertThat(files).noneMatch(path -> path.endsWith("snapshot.db"));
    }
  }

  @Test
  void wrong_options() {
    assertThat(run(file.toString(), "--bump-revision=-5", "--data-dir", temp.resolve("m0").toString())).isEqualTo(1);
    assertNothingImported("--bump-revision must be between 0 and");
    assertThat(run(file.toString(), "--name=x", "--initial-cluster=y=http://h:1", "--data-dir", temp.resolve("m0").toString())).isEqualTo(1);
    assertNothingImported("x");
    assertThat(run("--data-dir", temp.resolve("m0").toString())).isEqualTo(2);
    assertNothingImported("FILE");
  }

  @Test
  void what_provisioning_leaves_counts_as_empty_and_data_does_not() throws IOException {
    int count = 0;
    for (String left : new String[] {".keep", "member/", "member/.keep", "member/snap/", "wal/lost+found/", "member/snap/db", "member/.touch/README"}) {
      Path data = temp.resolve("provisioned" + count++);
      Files.createDirectories(left.endsWith("/") ? data.resolve(left) : data.resolve(left).getParent());
      boolean used = left.matches(".*(db|README)");
      if (!left.endsWith("/")) {
        Files.writeString(data.resolve(left), used ? "data" : "");
      }
      assertThat(run(file.toString(), "--data-dir=" + data)).as(left + ": " + err.toString(UTF_8)).isEqualTo(used ? 1 : 0);
      assertThat(data.resolve(used ? left : "member/genesis")).exists();
    }
  }

  @Test
  void a_directory_in_use_is_left_alone() throws IOException {
    Path data = Files.createDirectory(temp.resolve("used"));
    Files.writeString(data.resolve("something"), "of others");
    assertThat(run(file.toString(), "--data-dir", data.toString())).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("is not empty");
    assertThat(data.resolve("something")).hasContent("of others");
  }

  @Test
  void what_a_killed_import_left_is_replaced() throws Exception {
    Path staging = Files.createDirectories(temp.resolve("m0.importing"));
    DataDirectory.open(staging, null).close();
    Files.writeString(staging.resolve("member/store/left"), "over");
    assertThat(run(file.toString(), "--data-dir", temp.resolve("m0").toString())).as(err.toString(UTF_8)).isZero();
    assertThat(temp.resolve("m0/member/store/left")).doesNotExist();
    assertThat(temp.resolve("m0/member/genesis")).exists();
  }

  @Test
  void a_blank_volume_is_filled_in_place_also_after_a_killed_import() throws Exception {
    Path volume = Files.createDirectories(temp.resolve("m0/lost+found")).getParent();
    DataDirectory.open(volume.resolve(".importing"), null).close();
    Files.writeString(volume.resolve(".importing/member/store/left"), "over");
    assertThat(run(file.toString(), "--data-dir", volume.toString())).as(err.toString(UTF_8)).isZero();
    assertThat(volume.toFile().list()).containsExactlyInAnyOrder("lost+found", "member");
    assertThat(volume.resolve("member/store/left")).doesNotExist();
    assertThat(volume.resolve("member/genesis")).exists();
  }
}
