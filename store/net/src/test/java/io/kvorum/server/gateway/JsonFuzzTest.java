package io.kvorum.server.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.MemberUpdateRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.server.base.Fuzz;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Fuzzes the parsers of the gateway's request bodies. */
class JsonFuzzTest {
  /** Together, these requests have every type of field that the API uses. */
  private static final List<Message> TYPES =
      List.of(
          TxnRequest.getDefaultInstance(),
          WatchRequest.getDefaultInstance(),
          MemberUpdateRequest.getDefaultInstance(),
          AuthRoleGrantPermissionRequest.getDefaultInstance());

  /** An empty line separates two bodies. */
  private static final String SAMPLES =
      """
      {"compare":[{"key":"+/8=","target":"MOD","mod_revision":"7"}],
       "success":[{"request_put":{"key":"YQ==","value":"\\u0059Q"}}]}

      {"compare":[],"failure":[{"requestTxn":{"success":[{"requestRange":
       {"key":"AA==","limit":5.0e0,"sortOrder":2}}]}}],"none":[1,{"a":null}]}

      {} {"success":[{"request_delete_range":{"key":"YQ","prev_kv":true}}]}
      {"failure":null}

      {"create_request":{"key":"YQ==","filters":["NOPUT",1],"start_revision":"-1e2"}}
      {"cancelRequest":{"watchId":1}} {"progress_request":{}}

      {"ID":"18446744073709551615","peerURLs":["a\\n\\u00e9","b"]}

      {"name":"r","perm":{"permType":"READWRITE","key":"-_8","range_end":""}}
      """;

  private final JsonForms forms = new JsonForms();

  @Test
  void aDamagedBodyIsReadOrRefused() throws Exception {
    List<byte[]> samples = List.of(SAMPLES.split("\n\n")).stream().map(JsonForms::bytes).toList();
    Fuzz fuzz = Fuzz.of(5_000, samples).refusedWith(InvalidProtocolBufferException.class);
    assertThat(fuzz.run(this::read)).isPositive();
  }

  /** Each type ignores the fields of the others. */
  private void read(byte[] body) throws InvalidProtocolBufferException {
    JsonValues values = new JsonValues(new String(body, UTF_8));
    // The gateway too reads one request of a stream at a time, so their memory does not add up.
    for (int i = 0; i < 3 && values.hasNext(); i++) {
      String json = values.next();
      for (Message type : TYPES) {
        forms.read(json, type);
      }
    }
  }
}
