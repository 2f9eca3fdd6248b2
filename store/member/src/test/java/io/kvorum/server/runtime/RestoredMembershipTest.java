package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.config.ServerConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoredMembershipTest {
  @ParameterizedTest
  @CsvSource({
    "a, a b c, --initial-cluster-state=new, true",
    "a, a b c, --initial-cluster-state=existing, true",
    "a b, a b c, --initial-cluster-state=new, true",
    "a b d, a b c, --initial-cluster-state=new, true",
    "a b c, a b c, --initial-cluster-state=new, false",
    "a b c, a B C, --initial-cluster-state=new, false",
    "a b c, a, --initial-cluster-state=new, false",
    "a b c, a b, --initial-cluster-state=new, false",
    "a b d, a b c, --initial-cluster-state=existing, false",
    "localhost, a, --initial-cluster-state=new, false",
    "a, a b c, --force-new-cluster, false"
  })
  void onlyFlagsThatExpectOtherMembersContradictTheDirectory(
      String restored, String listed, String flag, boolean refused) {
    List<Member> members =
        Stream.of(restored.split(" "))
            .map(host ->
                new Member(
                    host.hashCode(), "restored-" + host, List.of(url(host)), List.of(), false, 0))
            .toList();
    String cluster =
        Stream.of(listed.split(" "))
            .map(host -> host + "=" + url(host))
            .collect(Collectors.joining(","));
    ServerConfig config =
        MemberFlags.config(
            "a", Path.of("unused"), "http://127.0.0.1:2379", url("127.0.0.1"), cluster, flag);
    assertThat(
            RestoredMembership.contradicts(
                config.cluster(),
                new Genesis(1, 1, members, members),
                host -> host.toLowerCase(Locale.ROOT)))
        .isEqualTo(refused);
  }

  private static String url(String host) {
    return "http://" + host + ":2380";
  }
}
