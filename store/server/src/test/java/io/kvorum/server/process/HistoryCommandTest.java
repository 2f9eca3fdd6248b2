package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.v1.RevisionAtRequest;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class HistoryCommandTest {
  @TempDir Path temp;
  private LoneMember member;

  @BeforeEach
  void start() throws Exception {
    member = new LoneMember(temp.resolve("m0"), "--max-txn-ops=2000");
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private CommandRun kvorum(String line) {
    var variables = Map.of("ETCDCTL_ENDPOINTS", member.url, "ETCDCTL_COMMAND_TIMEOUT", "30s");
    return CommandRun.of(variables, line.replace("TEMP", temp.toString()).split(" "));
  }

  private JsonObject json(String line) throws Exception {
    return JsonParser.parseString(kvorum(line + " -w json").output()).getAsJsonObject();
  }

  private long revisionIn(long millis) {
    var request = RevisionAtRequest.newBuilder().setTimeMillis(System.currentTimeMillis() + millis);
    return TimesGrpc.newBlockingStub(member.channel).revisionAt(request.build()).getRevision();
  }

  @Test
  void timesSurviveARestartAndAreUnknownAfterAnImport() throws Exception {
    Instant began = Instant.now().minusSeconds(1);
    kvorum("put a/1 x").output();
    assertThat(kvorum("del a/ --prefix --dry-run --prev-kv").output()).isEqualTo("1\na/1\nx\n");
    assertThat(kvorum("del a/ --prefix").output()).isEqualTo("1\n");
    kvorum("put b y").output();
    String table = kvorum("history a/ --prefix --since 1h").output();
    assertThat(table).matches("REVISION .*\n +2  2.*PUT +a/1  \"x\"\n +3  2.*DELETE  a/1\n");
    JsonObject put = json("history b").getAsJsonArray("events").get(0).getAsJsonObject();
    assertThat(Instant.parse(put.get("time").getAsString())).isBetween(began, Instant.now());
    for (String none : new String[] {"c", "b --rev 99", "b --since 2999-01-01T00:00Z"}) {
      assertThat(kvorum("history " + none).output()).hasLineCount(1);
    }

    stop();
    start();
    assertThat(kvorum("history a/1").output()).isEqualTo(table);
    assertThat(revisionIn(1_000)).isEqualTo(4);
    assertThat(revisionIn(3_600_000)).isZero();
    assertThat(revisionIn(-3_600_000)).isZero();

    stop();
    Path old = Files.move(temp.resolve("m0"), temp.resolve("old"));
    assertThat(kvorum("dump-log TEMP/old -w json").output()).startsWith("{\"index\":");
    assertThat(kvorum("dump-log TEMP/old --json").output()).doesNotContain("{");
    assertThat(json("export TEMP/old TEMP/db").get("revision").getAsInt()).isEqualTo(4);
    assertThat(json("import TEMP/db --bump-revision=0 --data-dir TEMP/m0").get("keys").getAsInt())
        .isEqualTo(1);
    Files.copy(old.resolve("member/times"), temp.resolve("m0/member/times"));
    start();
    assertThat(kvorum("history a/1").output()).contains("2  unknown", "3  unknown");
  }

  @Test
  void listsAFragmentedRevisionWholeAndNamesTheCompaction() throws Exception {
    var kv = KVGrpc.newBlockingStub(member.channel);
    for (int round = 0; round < 3; round++) {
      var txn = TxnRequest.newBuilder();
      for (int i = 0; i < 1_100; i++) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(copyFromUtf8("k".repeat(1_000) + round + i));
      }
      kv.txn(txn.build());
    }
    kvorum("del k --prefix").output();
    kv.compact(CompactionRequest.newBuilder().setRevision(4).build());
    CommandRun run = kvorum("history k --prefix");
    assertThat(run.output().lines().count()).isEqualTo(1 + 1_100 + 3_300);
    assertThat(run.err()).endsWith("has removed the changes before revision 4\n");
    assertThat(json("history other").get("compact_revision").getAsInt()).isEqualTo(4);
  }

  @Test
  void aStandbyHasNoTimesForWhatItCopiesButItsSourceHas() throws Exception {
    try (var standby = LoneMember.starting(temp.resolve("s"), "--standby-of=" + member.url)) {
      String there = " --endpoints=" + standby.url;
      // A read is repeated until the standby has its first copy.
      kvorum("get a" + there).output();
      kvorum("put a copied").output();
      try (CommandRun watch = kvorum("watch a --rev 1" + there)) {
        watch.await(watch::out, "copied");
      }
      assertThat(kvorum("history a" + there).output()).contains("2  unknown");
      assertThat(kvorum("history a" + there + "," + member.url).output()).contains(" 2  2");
      kvorum("promote --quiet-time=1ms" + there).output();
      kvorum("put a own" + there).output();
      assertThat(kvorum("history a" + there).output()).contains("2  unknown", " 3  2");
    }
  }
}
