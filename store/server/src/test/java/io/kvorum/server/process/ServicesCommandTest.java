package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.agent.TestAgent;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kvorum services}, against a member and an agent in this process. */
@Tag("integration")
class ServicesCommandTest {
  private static final String ENTRY = "{\"Op\":0,\"Addr\":\"10.0.0.1:80\",\"Metadata\":null}";

  @TempDir Path temp;
  private LoneMember member;

  @BeforeEach
  void start() throws Exception {
    member = new LoneMember(temp.resolve("m0"), "--max-txn-ops=1000");
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private CommandRun kvorum(String line) throws Exception {
    return CommandRun.of(
        Map.of("ETCDCTL_ENDPOINTS", member.url, "ETCDCTL_COMMAND_TIMEOUT", "50s"), line.split(" "));
  }

  /** Returns the rows without the headings, with one space between cells. */
  private List<String> rows(String line) throws Exception {
    return kvorum(line).output().lines().skip(1).map(row -> row.replaceAll(" +", " ")).toList();
  }

  private String value(String key) throws Exception {
    return kvorum("get --print-value-only " + key).output().strip();
  }

  private static PutRequest putRequest(String key, String value, long lease) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .setLease(lease)
        .build();
  }

  private void put(String key, String value, long lease) {
    KVGrpc.newBlockingStub(member.channel).put(putRequest(key, value, lease));
  }

  private long grant() {
    return LeaseGrpc.newBlockingStub(member.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  private int leases() {
    return LeaseGrpc.newBlockingStub(member.channel)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesCount();
  }

  @Test
  void aLongValuePadsNoOtherRowAndJsonEscapesWhatATerminalWouldObey() throws Exception {
    String entry = "{\"Addr\":\"a:1\",\"Metadata\":{\"a\":\"%s\"}}";
    String controls = new String(new int[] {0x7f, 0x9b, 0x202e, 0xe0041}, 0, 4);
    put("services/a/1", entry.formatted(controls), 0);
    put("services/b/1", entry.formatted("x".repeat(20_000)), 0);
    assertThat(kvorum("services --instances").output().lines().filter(row -> row.length() > 200))
        .hasSize(1);
    assertThat(kvorum("services a -w json").output())
        .contains("\\u007f\\u009b\\u202e\\udb40\\udc41");
  }

  @Test
  void anAgentsInstanceIsListedDrainedReweightedAndRestoredWithoutLeftovers() throws Exception {
    try (TestAgent agent =
        new TestAgent(
            "--endpoints=" + member.url,
            "--register=web",
            "--register-name=a",
            "--register-address=web.test:80",
            "--register-metadata=weight=2,zone=z",
            "--register-ttl=600",
            "--control-socket=" + temp.resolve("control"))) {
      Await.until("the agent has registered", () -> !value("services/web/a").isEmpty());
      String registered = value("services/web/a");
      assertThat(kvorum("services").output())
          .isEqualTo("SERVICE  SERVING  DRAINED\nweb      1        0\n");
      assertThat(rows("services web")).containsExactly("web a serving web.test:80 2 zone=z");

      assertThat(rows("services drain web a --reason=disk"))
          .containsExactly("web a drained web.test:80 2 zone=z disk");
      assertThat(value("services/web/a")).isEmpty();
      assertThat(kvorum("services list -w json").output())
          .isEqualTo("{\"services\":[{\"service\":\"web\",\"serving\":0,\"drained\":1}]}\n");
      assertThat(rows("services weight web a 5"))
          .containsExactly("web a drained web.test:80 5 zone=z disk; weight set to 5");
      assertThat(
              kvorum("-w json services list web")
                  .output()
                  .replaceFirst("\"lease\":\"[0-9a-f]+\"", "LEASE"))
          .isEqualTo(
              """
              {"instances":[
              {"service":"web","instance":"a","key":"services/web/a","status":"drained",\
              "address":"web.test:80","metadata":{"weight":"5","zone":"z"},LEASE,\
              "drain_reason":"disk","weight_override":5,"obeys_overrides":true}
              ]}
              """);

      assertThat(rows("services restore web a"))
          .containsExactly("web a serving web.test:80 5 zone=z weight set to 5");
      kvorum("services weight web a 6").output();
      kvorum("services weight web a reset").output();
      assertThat(value("services/web/a")).isEqualTo(registered);
      assertThat(kvorum("get --prefix --count-only services/").output()).isEqualTo("1\n");
      assertThat(leases()).isOne();
    }
  }

  @Test
  void anEntryOfAnotherRegistrantNeedsForceAndKeepsItsLeaseAndMetadata() throws Exception {
    String entry =
        "{\"Op\":0,\"Addr\":\"10.0.0.1:80\",\"Metadata\":{\"tags\":[\"\\u003ca\",null],\"weight\":1.50}}";
    long lease = grant();
    put("services/go/a", entry, lease);
    assertThat(kvorum("services drain go a").error(1))
        .contains("Go's endpoints manager", "--force");
    assertThat(leases()).isOne();

    kvorum("services weight go a 3").output();
    assertThat(value("services/go/a")).isEqualTo(entry.replace("1.50", "\"3\""));
    kvorum("services drain go a --force").output();
    assertThat(value("services/go/a")).isEmpty();
    kvorum("services weight go a reset").output();
    kvorum("services restore go a").output();
    assertThat(value("services/go/a")).isEqualTo(entry);

    kvorum("services drain go a --force").output();
    put("services/go/a", ENTRY, lease);
    assertThat(rows("services go"))
        .containsExactly("go a serving 10.0.0.1:80 - - its registrant ignores the drain");
    kvorum("services drain go a --force").output();
    LeaseGrpc.newBlockingStub(member.channel)
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    assertThat(rows("services go")).containsExactly("go a drained - - - not running or not ready");
    assertThat(rows("services restore go a"))
        .as("a dead instance stays gone")
        .containsExactly("go a absent - - -");
    assertThat(leases()).isZero();
  }

  @Test
  void mistakesChangeNothingAndSayWhy() throws Exception {
    put("services/web/notes", "text", 0);
    put("services/web/odd", "{\"Addr\":\"10.0.0.1:80\",\"Metadata\":\"text\"}", 0);
    String before = kvorum("get --prefix services/ -w json").output();
    assertThat(kvorum("services drain web typo").error(1))
        .contains("services/web/typo", "not registered", "--force");
    assertThat(kvorum("services restore web typo").error(1)).contains("not registered");
    assertThat(kvorum("services drain web notes --force").error(1))
        .contains("not the entry of an instance");
    assertThat(kvorum("services drain web odd#kvorum-override --force").error(1))
        .contains("not the entry");
    assertThat(kvorum("services weight web odd 2").error(1)).contains("not a JSON object");
    assertThat(kvorum("services weight web odd 0").error(2)).contains("drain the instance");
    assertThat(kvorum("services weight web odd 65536").error(2)).contains("from 1 to 65535");
    assertThat(kvorum("services weight web odd heavy").error(2)).contains("or reset");
    assertThat(kvorum("services drain web odd --retention=1s").error(2)).contains("from 5 seconds");
    assertThat(kvorum("services drain web odd --reason=" + "x".repeat(257)).error(2))
        .contains("256");
    assertThat(kvorum("services drain web").error(2)).contains("INSTANCE");
    assertThat(kvorum("get --prefix services/ -w json").output()).isEqualTo(before);
    assertThat(leases()).isZero();
  }

  @Test
  void otherPrefixesAndControlCharactersAreShownSafely() throws Exception {
    put("/my/a/b/c\u001b[2J", ENTRY.replace("null", "{\"k\":\"1\\n2\"}"), 0);
    put("/my/a/b/notes", "text", 0);
    put("/my/a/b-v2/x", ENTRY, 0);
    assertThat(rows("services --prefix=/my")).containsExactly("a/b 1 0", "a/b-v2 1 0");
    assertThat(rows("services --prefix=/my a/b"))
        .containsExactly(
            "a/b c\\033[2J serving 10.0.0.1:80 - k=1\\n2 no lease", "a/b notes invalid - - -");
    assertThat(rows("services")).isEmpty();
  }

  @Test
  void anAddressThatConsumersSkipIsPointedOut() throws Exception {
    put("services/web/bare", ENTRY.replace("10.0.0.1:80", "10.0.0.1"), 0);
    put("services/web/url", ENTRY.replace("10.0.0.1:80", "http://10.0.0.1:80"), 0);
    put("services/web/v6", ENTRY.replace("10.0.0.1:80", "[fd00::1]:80"), 0);
    String skipped = " - - some consumers skip an address that is not HOST:PORT; no lease";
    assertThat(rows("services web"))
        .containsExactly(
            "web bare serving 10.0.0.1" + skipped,
            "web url serving http://10.0.0.1:80" + skipped,
            "web v6 serving [fd00::1]:80 - - no lease");
  }

  @Test
  void aHundredThousandInstancesAreListedOnceEachAlthoughPagesEndBetweenTheirKeys()
      throws Exception {
    TxnRequest.Builder batch = TxnRequest.newBuilder();
    for (int i = 0; i < 100_000; i++) {
      String key = "services/s" + i % 2 + "/pod-" + i;
      if (i % 10 < 3) {
        batch.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(putRequest(key + "#kvorum-drained", "kvorum-drained " + ENTRY, 0)));
        batch.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(
                    putRequest(key + "#kvorum-override", "kvorum-override {\"drained\":true}", 0)));
      } else {
        batch.addSuccess(RequestOp.newBuilder().setRequestPut(putRequest(key, ENTRY, 0)));
      }
      if (i % 500 == 499) {
        KVGrpc.newBlockingStub(member.channel).txn(batch.build());
        batch.clear();
      }
    }
    assertThat(rows("services")).containsExactly("s0 30000 20000", "s1 40000 10000");
    assertThat(rows("services --instances"))
        .hasSize(100_000)
        .allMatch(row -> row.contains("10.0.0.1:80"));
    JsonArray instances =
        JsonParser.parseString(kvorum("services s1 -w json").output())
            .getAsJsonObject()
            .getAsJsonArray("instances");
    assertThat(instances.size()).isEqualTo(50_000);
  }
}
