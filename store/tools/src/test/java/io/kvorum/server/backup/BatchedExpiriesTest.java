package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.ListExpiriesRequest;
import io.kvorum.protocol.v1.RevisionRange;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leases that expire in one log entry look like single expiries to every other feature. */
@Tag("integration")
class BatchedExpiriesTest {
  private static final int LEASES = 60;

  /** Every third lease has no key, and therefore makes no revision. */
  private static final int KEYS = 40;

  @TempDir Path temp;
  @AutoClose private LoneMember member;

  private StatusResponse status() {
    return MaintenanceGrpc.newBlockingStub(member.channel)
        .status(StatusRequest.getDefaultInstance());
  }

  private void await(Predicate<DescribeResponse> condition) throws InterruptedException {
    var admin = AdminGrpc.newBlockingStub(member.channel).withDeadlineAfter(60, TimeUnit.SECONDS);
    while (!condition.test(admin.describe(DescribeRequest.getDefaultInstance()))) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  @Test
  void eachLeaseHasItsRevisionItsAuditEventAndItsPointToRestore() throws Exception {
    member = new LoneMember(temp.resolve("data"), "--batch-lease-expiries");
    await(described -> described.getFeatureLevel() >= FeatureLevel.BATCHED_EXPIRIES);
    for (int id = 1; id <= LEASES; id++) {
      LeaseGrpc.newBlockingStub(member.channel)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(8).build());
      if (id % 3 != 0) {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + id));
        KVGrpc.newBlockingStub(member.channel).put(put.setLease(id).build());
      }
    }
    // After a restart, all leases have the same deadline.
    member.close();
    Path audit = temp.resolve("audit.log");
    member = new LoneMember(temp.resolve("data"), "--audit-log-path=" + audit);
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    world.run(0, "backup", "--endpoints=" + member.url);
    StatusResponse before = status();
    long first = before.getHeader().getRevision() + 1;
    long last = first + KEYS - 1;
    await(described -> described.getHeader().getRevision() == last);
    world.run(0, "backup", "--endpoints=" + member.url, "--type=delta", "--id=delta");

    assertThat(status().getRaftAppliedIndex() - before.getRaftAppliedIndex()).isLessThan(5);
    assertThat(
            LeasesGrpc.newBlockingStub(member.channel)
                .listExpiries(ListExpiriesRequest.getDefaultInstance())
                .getExpiriesList())
        .containsExactly(RevisionRange.newBuilder().setFirst(first).setLast(last).build());
    world.run(0, "verify", "--id=delta", "--scratch=" + temp);
    for (long revision : List.of(first, first + KEYS / 2, last)) {
      Path restored = temp.resolve("restored" + revision);
      JsonObject result =
          world.run(0, "restore", "--revision=" + revision, "--data-dir=" + restored);
      assertThat(result.get("contentHash").getAsLong())
          .isEqualTo(BackupWorld.hash(member.channel, revision));
    }
    member.close();
    member = null;
    assertThat(Files.readAllLines(audit))
        .filteredOn(line -> line.contains("LeaseExpired"))
        .map(line -> JsonParser.parseString(line).getAsJsonObject().get("revision").getAsLong())
        .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(first, last).boxed().toList());
  }
}
