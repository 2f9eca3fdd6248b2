package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.FixedAddressMembers;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrintedCommandsTest {
  @TempDir Path temp;

  private static void raise(UndoWorld world, AlarmType type) {
    var alarm = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.ACTIVATE);
    MaintenanceGrpc.newBlockingStub(world.member.channel)
        .alarm(alarm.setMemberID(7).setAlarm(type).build());
  }

  @Test
  void theAdviceOfStatusDisarmsOnlyItsAlarmInItsClusterAndHistory() throws Exception {
    try (UndoWorld meant = new UndoWorld(temp.resolve("meant"));
        UndoWorld other = new UndoWorld(temp.resolve("other"))) {
      raise(meant, AlarmType.NOSPACE);
      raise(other, AlarmType.NOSPACE);
      String advice = meant.run("status").error(1);
      assertThat(advice).containsPattern("--target=\\w+-\\w{16}\n");
      assertThat(other.runPrinted(advice).error(2)).contains("another cluster or history");
      assertThat(other.run("status").error(1)).contains("NOSPACE");
      String restored = advice.replaceFirst("(?s).*(--target=\\w+).*", " $1-0000000000000002");
      for (String words : List.of("disarm", "del k", "standby follow", "promote --force")) {
        assertThat(meant.run(words + restored).error(2)).contains("another cluster or history");
      }

      raise(meant, AlarmType.CORRUPT);
      assertThat(meant.runPrinted(advice).output()).isEqualTo("1\n");
      advice = other.run("status --endpoints=" + meant.member.url).error(1);
      assertThat(advice).contains("disarm CORRUPT").doesNotContain("NOSPACE");
      other.runPrinted(advice).output();
      meant.run("status").output();
    }
  }

  @Test
  @Tag("integration")
  void theAdviceOfADivergedStandbyAppliesOnlyToIt() throws Exception {
    var address = new FixedAddressMembers();
    var first = address.start(temp.resolve("first"));
    String source = address.clientUrl;
    try (LoneMember standby =
        LoneMember.starting(temp.resolve("standby"), "--standby-of=" + source)) {
      var shell = Map.of("ETCDCTL_ENDPOINTS", standby.url);
      try (first) {
        awaitState(standby, StandbyStatus.State.FOLLOWING);
      }
      try (var _ = address.start(temp.resolve("second"))) {
        awaitState(standby, StandbyStatus.State.DIVERGED);
        String advice = CommandRun.of(shell, "standby").output();
        assertThat(advice).contains("add --accept-source");
        String[] words =
            advice.replaceFirst("(?s).*\n  kvorum (.*)\n", "$1 --accept-source").split(" ", -1);
        assertThat(CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", source), words).error(2))
            .contains("another cluster or history");
        CommandRun.of(shell, words).output();
        awaitState(standby, StandbyStatus.State.FOLLOWING);
      }
    }
  }

  private static void awaitState(LoneMember standby, StandbyStatus.State state) throws Exception {
    var calls = StandbyGrpc.newBlockingStub(standby.channel).withWaitForReady();
    Await.until(
        "the standby is " + state,
        () ->
            calls.status(StandbyStatusRequest.getDefaultInstance()).getStatus().getState()
                == state);
  }
}
