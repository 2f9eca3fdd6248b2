package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdBuckets.revision;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.bbolt.BoltReader;
import io.kvorum.bbolt.Bucket;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.leasepb.Lease;
import io.kvorum.server.base.Fuzz;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes the import with damaged snapshots whose integrity hash is not checked. */
class DamagedSnapshotTest {
  private static final byte[] KEY = {'a'};

  @TempDir Path directory;

  private static SortedMap<byte[], byte[]> rows(byte[] key, byte[] value) {
    SortedMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
    rows.put(key, value);
    return rows;
  }

  private static byte[] put(long main) {
    return KeyValueCodec.put(KEY, 2, main, main - 1, new byte[(int) main], 7);
  }

  /** Uses intact pages that contain a malformed row. */
  @Test
  void leases_users_roles_and_marks() throws Exception {
    ByteString name = ByteString.copyFromUtf8("me");
    byte[] lease = Lease.newBuilder().setID(7).setTTL(60).build().toByteArray();
    byte[] user = User.newBuilder().setName(name).addRoles("r").build().toByteArray();
    Permission permission = Permission.newBuilder().setKey(name).setRangeEnd(name).build();
    Role granted = Role.newBuilder().setName(name).addKeyPermission(permission).build();
    refusesDamaged(EtcdBuckets.LEASE, EtcdBuckets.number(7), lease);
    refusesDamaged(EtcdBuckets.AUTH_USERS, name.toByteArray(), user);
    refusesDamaged(EtcdBuckets.AUTH_ROLES, name.toByteArray(), granted.toByteArray());
    refusesDamaged(EtcdBuckets.AUTH, EtcdBuckets.AUTH_REVISION, EtcdBuckets.number(3));
    refusesDamaged(EtcdBuckets.META, EtcdBuckets.SCHEDULED_COMPACTION, revision(3, 0, false));
  }

  private void refusesDamaged(String bucket, byte[] key, byte[] value) throws Exception {
    int refused =
        Fuzz.of(30, List.of(value))
            .refusedWith(RefusedFileException.class)
            .run(damaged -> {
              try (SnapshotFile file = file(bucket, rows(key, damaged))) {
                EtcdState.read(BoltReader.open(file));
              }
            });
    assertThat(refused).as(bucket).isPositive();
  }

  private SnapshotFile file(String bucket, SortedMap<byte[], byte[]> rows) throws IOException {
    List<Bucket> buckets =
        bucket.equals(EtcdBuckets.META)
            ? List.of(Bucket.of(bucket, rows))
            : List.of(Bucket.of(bucket, rows), Bucket.empty(EtcdBuckets.META));
    return SnapshotFile.open(Exported.buckets(directory.resolve("rows.db"), buckets));
  }

  @Test
  void history_rows() throws Exception {
    int refused =
        Fuzz.of(6, List.of(put(2)))
            .refusedWith(RefusedFileException.class)
            .run(damaged -> load(rows(revision(2, 0, false), damaged)));
    assertThat(refused).isPositive();
    refused =
        Fuzz.of(6, List.of(revision(2, 0, false)))
            .refusedWith(RefusedFileException.class)
            .run(damaged -> load(rows(damaged.length == 0 ? KEY : damaged, new byte[0])));
    assertThat(refused).isPositive();
  }

  private void load(SortedMap<byte[], byte[]> rows) throws IOException {
    Path store = Files.createTempDirectory(directory, "store");
    PrintStream nowhere = new PrintStream(new ByteArrayOutputStream());
    EtcdImport work = new EtcdImport(nowhere, System::nanoTime, false);
    try (SnapshotFile file = file(EtcdBuckets.KEY, rows)) {
      work.run(file, MachineState.getDefaultInstance(), store);
    } finally {
      try (var files = Files.list(store)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
      }
    }
  }
}
