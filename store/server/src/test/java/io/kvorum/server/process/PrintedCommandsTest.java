package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import java.nio.file.Path;
import java.util.List;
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
}
