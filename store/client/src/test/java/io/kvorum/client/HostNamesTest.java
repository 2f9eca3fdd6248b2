package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.x509.HostNames;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostNamesTest {
  @Test
  void onlyValidNamesThatJavaRejectsAreTreatedSpecially() {
    assertThat(List.of("app_etcd_1", "A_B.test.", "etcd.1", "etcd-.test", "_a"))
        .allMatch(HostNames::isRejectedByJava);
    assertThat(
            List.of(
                "etcd",
                "ETCD.test.",
                "127.0.0.1",
                "127.1",
                "[::1]",
                "::1",
                "",
                "*.a_b",
                "a_b..c",
                "u@a_b"))
        .noneMatch(HostNames::isRejectedByJava);
    assertThat(HostNames.withoutPort("::1")).isEqualTo("::1");
  }

  @ParameterizedTest
  @CsvSource({
    "a_b,A_B.,true",
    "*.Test,a_b.test,true",
    "a.test.,a.test.,true",
    "a.test.,a.test,false",
    "a-b,a_b,false",
    "*,a_b,false",
    "*.test,a_b.c.test,false",
    "a*.test,a_b.test,false",
    "a_b.*,a_b.test,false",
    "*.a_b,a_b,false"
  })
  void certificateNamesMatchAsInGo(String name, String host, boolean matches) {
    assertThat(HostNames.matches(List.of(name), host)).isEqualTo(matches);
  }
}
