package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class CutOffMemberBackupTest {
  @Test
  void aMemberWithoutALeaderDoesNotVouchForTheTimeAfterItsLastEntry(@TempDir Path temp)
      throws Exception {
    List<LoneMember> members = LoneMember.three(temp);
    try (LoneMember left = members.getFirst()) {
      members.get(1).close();
      members.get(2).close();
      var admin = AdminGrpc.newBlockingStub(left.channel);
      Await.until(
          "the leader is lost",
          () -> admin.describe(DescribeRequest.getDefaultInstance()).getLeader() == 0);
      Instant cutOff = Instant.now();
      Await.until(
          "the five seconds that no backup vouches for are over",
          () -> Instant.now().isAfter(cutOff.plusMillis(5_100)));
      BackupWorld world = new BackupWorld(temp.resolve("repository"));
      world.run(0, "backup", "--endpoints=" + left.url);
      String directory = "--data-dir=" + temp.resolve("restored");
      assertThat(world.run(1, "restore", directory, "--time=" + cutOff).toString())
          .contains("NotFound");
      world.run(0, "restore", directory, "--latest");
    }
  }
}
