package io.kvorum.operator.injection.dns;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterDnsTest {
  private static final String FILE =
      """
      # nameserver 192.0.2.1
      search ignored.example
      search\tops.svc.k8s.example  svc.k8s.example k8s.example. Node.Example. .
      nameserver 169.254.20.10
       nameserver fd00::a
      nameserver
      options ndots:5
      """;

  @Test
  void anotherNamespaceGetsItsOwnFirstSearchDomain() {
    ClusterDns dns = ClusterDns.fromResolvConf(FILE, "ops");

    assertThat(dns.nameservers()).containsExactly("169.254.20.10", "fd00::a");
    assertThat(dns.searches("shop"))
        .containsExactly("shop.svc.k8s.example", "svc.k8s.example", "k8s.example", "node.example");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "nameserver 192.0.2.1",
        "nameserver 192.0.2.1\nsearch a.example b.example c.example",
        "nameserver 192.0.2.1\nsearch other.svc.cluster.local svc.cluster.local cluster.local"
      })
  void theFileOfAMachineSaysNothingAboutTheCluster(String file) {
    assertThat(ClusterDns.fromResolvConf(file, "ops")).isEqualTo(ClusterDns.UNKNOWN);
  }

  @Test
  void eachSettingOverridesOnlyItself() {
    ClusterDns found = ClusterDns.fromResolvConf(FILE, "ops");

    assertThat(found.overriddenBy(List.of(), List.of(), "cluster.local")).isEqualTo(found);
    assertThat(found.overriddenBy(List.of("10.0.0.2"), List.of(), "cluster.local"))
        .isEqualTo(new ClusterDns(List.of("10.0.0.2"), "k8s.example", List.of("node.example")));
    assertThat(ClusterDns.UNKNOWN.overriddenBy(List.of(), List.of("a"), "cluster.local"))
        .isEqualTo(new ClusterDns(List.of(), "cluster.local", List.of("a")));
  }
}
