package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiscoveryChecksTest {
  private static Parsed parse(String yaml, String... arguments) {
    return new ConfigParser(FlagTable.create(), file -> yaml).parse(List.of(arguments), Map.of());
  }

  private static ServerConfig.Cluster cluster(String yaml, String... arguments) {
    Parsed parsed = parse(yaml, arguments);
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return ((Parsed.Serve) parsed).config().cluster();
  }

  @Test
  void a_registry_takes_the_place_of_the_list_of_members() {
    ServerConfig.Cluster cluster =
        cluster(
            "",
            "--name=a",
            "--initial-advertise-peer-urls=http://h:1",
            "--discovery-token=t",
            "--discovery-endpoints=http://y:1,http://x:1",
            "--discovery-user=u:p:q",
            "--discovery-request-timeout=7s");
    assertThat(cluster.token()).isEqualTo("t");
    assertThat(cluster.initial()).containsExactly(Map.entry("a", List.of("http://h:1")));
    Discovery.Registry registry = (Discovery.Registry) cluster.discovery();
    assertThat(registry.endpoints()).containsExactly("http://x:1", "http://y:1");
    assertThat(registry.timeouts().request()).isEqualTo(Duration.ofSeconds(7));
    assertThat(registry.timeouts().dial()).isEqualTo(Duration.ofSeconds(2));
    assertThat(registry.security().always()).isFalse();
    assertThat(registry.login()).isEqualTo(new Discovery.Login("u", "p:q", ""));
    assertThat(registry.toString()).contains("user u").doesNotContain("p:q");
  }

  @Test
  void the_configuration_file_has_a_section_for_it() {
    String yaml =
        """
        discovery-config:
          token: t
          client:
            endpoints: [x:1, "https://y:1"]
            dial-timeout: 3000000000
            secure: {cacert: ca, server-name: registry, insecure-transport: false}
            auth: {username: u, password: p, token: jwt}
        """;
    Discovery.Registry registry = (Discovery.Registry) cluster(yaml, "--config-file=x").discovery();
    assertThat(registry.endpoints()).containsExactly("https://y:1", "x:1");
    assertThat(registry.timeouts().dial()).isEqualTo(Duration.ofSeconds(3));
    assertThat(registry.security().always()).isTrue();
    assertThat(registry.security().files().trustedCaFile()).isEqualTo("ca");
    assertThat(registry.security().serverName()).isEqualTo("registry");
    assertThat(registry.login()).isEqualTo(new Discovery.Login("u", "p", "jwt"));
  }

  @Test
  void a_domain_may_name_the_members() {
    assertThat(cluster("", "--discovery-srv=d", "--discovery-srv-name=s").discovery())
        .isEqualTo(new Discovery.Domain("d", "s"));
    assertThat(cluster("", "--discovery-srv-name=s").discovery()).isEqualTo(new Discovery.Listed());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--discovery-token=t | both --discovery-token and --discovery-endpoints must be set",
        "--discovery-endpoints=x:1 | both --discovery-token and --discovery-endpoints must be set",
        "--discovery-token=t --discovery-endpoints=x:1,,y:1 | must not contain empty endpoints",
        "--discovery-srv=d --initial-cluster=a=http://a:1 | multiple discovery or bootstrap flags",
        "--discovery-srv=d --discovery-endpoints=x:1 | multiple discovery or bootstrap flags",
        "--discovery-token=t --discovery-endpoints=x:1 --discovery-key=k | must both be present",
      })
  void what_does_not_go_together_is_refused(String arguments, String message) {
    Parsed parsed = parse("", arguments.split(" "));
    assertThat(parsed).isInstanceOf(Parsed.Refused.class);
    assertThat(((Parsed.Refused) parsed).reason()).contains(message);
  }
}
