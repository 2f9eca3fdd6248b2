package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VariablesOfSameClusterTest {
  @ParameterizedTest
  @CsvSource({
    "https://a:1, '', CACERT, ca.crt, true",
    "a:1, https://a:1, CACERT, ca.crt, true",
    "a:1, '', USER, root:secret, true",
    "a:1, '', CACERT, ca.crt, false",
    "a:1, '', USER, root, false",
    "a:1, '', PASSWORD, secret, false",
    "a:1, b:1, USER, root:secret, false"
  })
  void aVariableIsUsedIfItFitsTheEndpointsAndIsNamedOtherwise(
      String endpoint, String ofShell, ConnectionFlag flag, String value, boolean used) {
    Map<ConnectionFlag, Object> flags =
        Map.of(ConnectionFlag.ENDPOINTS, endpoint, ConnectionFlag.DIAL_TIMEOUT, "10s");
    List<String> notes = new ArrayList<>();

    ConnectionSettings settings =
        ConnectionSettings.of(flags::get)
            .withVariablesOfSameCluster(
                Map.of("ETCDCTL_ENDPOINTS", ofShell, flag.variable(), value), notes::add);

    assertThat(settings.text(flag)).isEqualTo(used ? value : "");
    assertThat(notes).hasSize(used ? 0 : 1).allMatch(note -> note.contains(flag.variable()));
  }
}
