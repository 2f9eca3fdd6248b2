package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InterruptedDelIT {
  private static final int OBJECTS = 2_000;
  private static final String WIDGET =
      "{'apiVersion':'example.com/v1','kind':'Widget','metadata':{'name':'w','uid':'u'}}"
          .replace('\'', '"');
  private static final String PREFIX = "/registry/widgets/";

  @TempDir Path temp;

  private static long count(LoneMember member) {
    var all = RangeRequest.newBuilder().setCountOnly(true);
    all.setKey(ByteString.copyFromUtf8("/")).setRangeEnd(ByteString.copyFromUtf8("0"));
    return CopyRig.kv(member.channel).range(all.build()).getCount();
  }

  @Test
  void aSignalLosesNoValueThatWasDeleted() throws Exception {
    try (LoneMember member = new LoneMember(temp.resolve("m0"))) {
      String endpoint = "--endpoints=" + member.url;
      for (int i = 0; i < OBJECTS; i++) {
        CopyRig.put(member.channel, PREFIX + i + "/w", WIDGET);
      }
      Path output = temp.resolve("output");
      String program = Processes.DIST.resolve("bin/kvorum").toString();
      Process del =
          Processes.shortLived(output, program, "del", endpoint, "--prefix", "--prev-kv", PREFIX)
              .start();
      try {
        CopyRig.await(() -> count(member) < OBJECTS);
        del.destroy();
        assertThat(del.waitFor(1, TimeUnit.MINUTES)).isTrue();
      } finally {
        del.destroyForcibly();
      }

      long deleted = OBJECTS - count(member);
      assertThat(deleted).isLessThan(OBJECTS);
      assertThat(del.exitValue()).isEqualTo(143);
      assertThat(output).content().contains("has stopped after " + deleted + " keys");
      assertThat(Files.readAllLines(output))
          .filteredOn(line -> line.contains("\"Widget\""))
          .hasSize((int) deleted);
    }
  }
}
