package io.kvorum.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.bootstrap.SrvDiscovery.Target;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.config.Discovery;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SrvDiscoveryTest {
  private static final Map<String, String> ADDRESSES =
      Map.of("a.d", "10.0.0.1", "10.0.0.1", "10.0.0.1", "b.d", "10.0.0.2", "c.d", "10.0.0.3");

  private final Map<String, List<Target>> records = new HashMap<>();

  private Map<String, List<String>> members(String suffix, String... ownUrls)
      throws BootstrapException {
    SrvDiscovery.Lookup lookup =
        name -> {
          if (!records.containsKey(name)) {
            throw new IOException("lookup " + name + ": no such host");
          }
          return records.get(name);
        };
    PeerUrls.Resolver resolver =
        host -> {
          if (!ADDRESSES.containsKey(host)) {
            throw new UnknownHostException(host);
          }
          return ADDRESSES.get(host);
        };
    return new SrvDiscovery(lookup, resolver)
        .members(new Discovery.Domain("d", suffix), "me", List.of(ownUrls));
  }

  @Test
  void the_own_record_is_known_by_its_address_and_the_others_are_numbered() throws Exception {
    records.put(
        "_etcd-server._tcp.d",
        List.of(new Target("b.d.", 2380), new Target("a.d.", 2380), new Target("c.d.", 2380)));
    assertThat(members("", "http://10.0.0.1:2380"))
        .containsOnly(
            Map.entry("0", List.of("http://b.d:2380")),
            Map.entry("me", List.of("http://a.d:2380")),
            Map.entry("2", List.of("http://c.d:2380")));
  }

  @Test
  void the_name_of_the_record_tells_whether_there_is_tls() throws Exception {
    records.put("_etcd-server-ssl-s._tcp.d", List.of(new Target("a.d", 1)));
    assertThat(members("s", "https://a.d:1")).containsOnlyKeys("me");
    assertThatThrownBy(() -> members("s", "http://a.d:1"))
        .hasMessageContaining("has another scheme than this member's URL");
  }

  @Test
  void a_domain_without_this_member_is_refused() {
    assertThatThrownBy(() -> members("", "http://a.d:1"))
        .hasMessageContaining("error querying DNS SRV records")
        .hasMessageContaining("lookup _etcd-server._tcp.d: no such host");
    records.put("_etcd-server._tcp.d", List.of(new Target("b.d", 1), new Target("unknown.d", 1)));
    assertThatThrownBy(() -> members("", "http://a.d:1"))
        .hasMessageContaining("cannot find local etcd member \"me\" in SRV records");
  }
}
