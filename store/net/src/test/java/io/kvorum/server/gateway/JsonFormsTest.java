package io.kvorum.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonFormsTest {
  private final JsonForms forms = new JsonForms();

  @Test
  void answers_have_the_names_of_the_definition_and_nothing_unset() {
    RangeResponse response =
        RangeResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setClusterId(-1).setRevision(7))
            .addKvs(KeyValue.newBuilder().setKey(ByteString.copyFrom(new byte[] {(byte) 0xfb, (byte) 0xff})).setCreateRevision(3))
            .setCount(1)
            .build();
    assertThat(forms.write(response))
        .isEqualTo("{\"header\":{\"cluster_id\":\"18446744073709551615\",\"revision\":\"7\"},\"kvs\":[{\"key\":\"+/8=\",\"create_revision\":\"3\"}],\"count\":\"1\"}");
  }

  /** As Gson and others write what HTML would take for its own. */
  @Test
  void bytes_and_numbers_may_have_escapes() throws Exception {
    String json = "{\"key\":\"YQ\\u003d\\u003D\",\"value\":\"\\/\\u002b8\",\"lease\":\"\\u0035\"}";
    PutRequest expected =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).setValue(ByteString.copyFrom(new byte[] {(byte) 0xff, (byte) 0xef})).setLease(5).build();
    assertThat(forms.read(json, PutRequest.getDefaultInstance())).isEqualTo(expected);
  }

  @Test
  void a_long_request_of_nothing_but_mistakes_is_refused_at_once() {
    String json = "{\"compare\":[" + "1,".repeat(700_000) + "1]}";
    assertTimeoutPreemptively(
        Duration.ofSeconds(10),
        () ->
            assertThatThrownBy(() -> forms.read(json, TxnRequest.getDefaultInstance()))
                .isInstanceOf(InvalidProtocolBufferException.class)
                .hasMessage("invalid value for a field of type message at $.compare[0]"));
  }

  @Test
  void enumerations_are_written_by_name_and_the_unset_choice_of_a_union_is_written() {
    Compare compare = Compare.newBuilder().setTarget(Compare.CompareTarget.CREATE).setResult(Compare.CompareResult.GREATER).setCreateRevision(0).build();
    assertThat(forms.write(compare)).isEqualTo("{\"result\":\"GREATER\",\"target\":\"CREATE\",\"create_revision\":\"0\"}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"key\":\"+/8=\",\"range_end\":\"+/8=\",\"limit\":\"5\",\"sort_order\":\"DESCEND\",\"keys_only\":true}",
        "{\"key\":\"-_8=\",\"rangeEnd\":\"-_8\",\"limit\":5,\"sortOrder\":2,\"keysOnly\":true}",
        "{\"key\":\"+/8\",\"range_end\":\"+/8=\",\"limit\":5.0,\"sort_order\":\"DESCEND\",\"keys_only\":true,\"none\":{\"a\":[1,null]},\"serializable\":null}"
      })
  void requests_are_read_in_all_forms(String json) throws Exception {
    ByteString bytes = ByteString.copyFrom(new byte[] {(byte) 0xfb, (byte) 0xff});
    RangeRequest expected =
        RangeRequest.newBuilder().setKey(bytes).setRangeEnd(bytes).setLimit(5).setSortOrder(RangeRequest.SortOrder.DESCEND).setKeysOnly(true).build();
    assertThat(forms.read(json, RangeRequest.getDefaultInstance())).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "null", "\"a\"", "{", "{\"key\":5}", "{\"key\":\"?\"}", "{\"limit\":\"x\"}", "{\"limit\":1.5}", "nonsense"})
  void what_is_no_request_is_refused(String json) {
    assertThatThrownBy(() -> forms.read(json, RangeRequest.getDefaultInstance())).isInstanceOf(InvalidProtocolBufferException.class);
  }

  /** etcd 3.7.4 refuses each of these, and JsonFormat alone would accept many. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{|malformed or incomplete JSON at $.",
        "[]|the request must be a JSON object",
        "null|the request must be a JSON object",
        "\"a\"|the request must be a JSON object",
        "5|the request must be a JSON object",
        "nonsense|malformed or incomplete JSON at $",
        "{\"key\": 1234}|invalid value for a field of type bytes at $.key",
        "{\"key\": \"?\"}|invalid value for a field of type bytes at $.key",
        "{\"key\":[\"YQ==\"]}|invalid value for a field of type bytes at $.key",
        "{\"key\":\"YQ=\"}|invalid value for a field of type bytes at $.key",
        "{\"limit\":\"x\"}|invalid value for a field of type int64 at $.limit",
        "{\"limit\":\"+5\"}|invalid value for a field of type int64 at $.limit",
        "{\"limit\":1e999999999}|invalid value for a field of type int64 at $.limit",
        "{\"\\u006cimit\":[5]}|invalid value for a field of type int64 at $.limit",
        "{\"limit\":1.5}|Not an int64 value: 1.5",
        "{\"limit\":99999999999999999999}|Not an int64 value: 99999999999999999999",
        "{\"keys_only\":\"true\"}|invalid value for a field of type bool at $.keys_only",
        "{\"sort_order\":4294967296}|invalid value for a field of type enum at $.sort_order",
        "{\"key\":\"YQ==\",\"key\":\"YQ==\"}|duplicate field at $.key",
        "{\"limit\":1,\"\\u006cimit\":5}|duplicate field at $.limit",
        "{\"keys_only\":false,\"keysOnly\":true}|duplicate field at $.keysOnly",
        "{\"limit\":05}|malformed or incomplete JSON at $.limit",
        "{\u00e9}|malformed or incomplete JSON at $.",
        "{\"key\":}|malformed or incomplete JSON at $.key",
        "{'key':1}|malformed or incomplete JSON at $.",
        "{\"key\":\"YQ==\",}|malformed or incomplete JSON at $.key",
        "{\"key\" \"x\"}|malformed or incomplete JSON at $.key",
        "{\"a\":1]|malformed or incomplete JSON at $.a",
        "{\"a\":\"x\ty\"}|malformed or incomplete JSON at $.a",
        "{\"key\":\"\\x\"}|malformed or incomplete JSON at $.key",
        "{\"key\":\"YQ==\"|malformed or incomplete JSON at $.key"
      })
  void a_refusal_names_the_fault_and_its_place(String json, String complaint) {
    assertThatThrownBy(() -> forms.read(json, RangeRequest.getDefaultInstance())).hasMessage(complaint);
  }

  @Test
  void what_is_inside_of_messages_and_lists_is_looked_at_too() throws Exception {
    TxnRequest empty = TxnRequest.getDefaultInstance();
    assertThat(forms.read("{\"compare\":[{\"key\":\"YQ==\",\"version\":\"1e2\",\"target\":null}],\"success\":null,\"failure\":[]}", empty))
        .isEqualTo(TxnRequest.newBuilder().addCompare(Compare.newBuilder().setKey(ByteString.copyFromUtf8("a")).setVersion(100)).build());
    assertThatThrownBy(() -> forms.read("{\"compare\":[{\"version\":true}]}", empty)).hasMessage("invalid value for a field of type int64 at $.compare[0].version");
    assertThatThrownBy(() -> forms.read("{\"compare\":[\n 5]}", empty)).hasMessage("invalid value for a field of type message at $.compare[0]");
    assertThatThrownBy(() -> forms.read("{\"compare\":{}}", empty)).hasMessage("expected a list at $.compare");
    assertThatThrownBy(() -> forms.read("{\"compare\":[{\"key\":\"YQ==\",\"version\":1,\"mod_revision\":2}]}", empty))
        .hasMessageContainingAll("mod_revision", "same oneof");
    assertThatThrownBy(() -> forms.read("{\"compare\":[{\"target\":1.5}]}", empty)).hasMessage("invalid value for a field of type enum at $.compare[0].target");
    assertThatThrownBy(() -> forms.read("{\"x\":" + "[".repeat(20_000), empty)).hasMessage("the request is nested more than 100 levels deep");
  }

  @ParameterizedTest
  @CsvSource({
    "1,499", "2,500", "3,400", "4,504", "5,404", "6,409", "7,403", "8,429", "9,400", "10,409", "11,400", "12,501", "13,500", "14,503", "15,500", "16,401"
  })
  void codes_become_statuses(int code, int http) {
    Status status = Status.fromCodeValue(code).withDescription("\"why\" <&>");
    assertThat(forms.refusal(status).status()).isEqualTo(http);
    assertThat(new String(forms.errorLine(status), java.nio.charset.StandardCharsets.UTF_8)).startsWith("{\"error\":{\"code\":" + code + ",\"message\":\"\\\"why\\\" ").endsWith("}\n");
  }

  @Test
  void values_are_cut_apart() {
    JsonValues values = new JsonValues(" {\"a\":\"}\\\"{\"}\n{\"b\":[{}]}{}  true\r\n{\"open\":");
    List<String> all = new ArrayList<>();
    while (values.hasNext()) {
      all.add(values.next());
    }
    assertThat(all).containsExactly("{\"a\":\"}\\\"{\"}", "{\"b\":[{}]}", "{}", "true", "{\"open\":");
    assertThat(new JsonValues(" \n").hasNext()).isFalse();
  }

  @Test
  void paths_come_from_the_definition() {
    Map<String, GatewayMethod> methods = GatewayMethod.byPath(List.of(KVGrpc.getServiceDescriptor(), LeaseGrpc.getServiceDescriptor()));
    assertThat(methods)
        .containsKeys(
            "/v3/kv/range", "/v3/kv/put", "/v3/kv/deleterange", "/v3/kv/txn", "/v3/kv/compaction", "/v3/lease/grant", "/v3/lease/revoke", "/v3/kv/lease/revoke",
            "/v3/lease/timetolive", "/v3/kv/lease/timetolive", "/v3/lease/leases", "/v3/kv/lease/leases", "/v3/lease/keepalive");
    Message put = methods.get("/v3/kv/put").request();
    assertThat(put).isEqualTo(PutRequest.getDefaultInstance());
    assertThat(methods.get("/v3/lease/keepalive").takesManyRequests()).isTrue();
  }
}
