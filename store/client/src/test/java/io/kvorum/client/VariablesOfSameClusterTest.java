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
                Map.of("ETCDCTL_ENDPOINTS", ofShell, flag.variable(), value),
                ConnectionFlag::option,
                notes::add);

    assertThat(settings.text(flag)).isEqualTo(used ? value : "");
    assertThat(notes).hasSize(used ? 0 : 1).allMatch(note -> note.contains(flag.variable()));
  }

  @ParameterizedTest
  @CsvSource({
    "ENDPOINTS, '', secret, ''",
    "ENDPOINTS, a:1, secret, ''",
    "USER, root, secret, ''",
    "USER, other, '', ETCDCTL_PASSWORD because the command line has its own --user",
    "CACERT, ca.crt, secret, ETCDCTL_CACERT because the command line has its own --user",
    "ENDPOINTS, b:1, '', ETCDCTL_PASSWORD because --endpoints has an endpoint that is not in"
  })
  void aUserFlagGetsOnlyItsOwnPasswordAndTheNoteNamesTheConflict(
      ConnectionFlag flag, String value, String password, String ignored) {
    Map<ConnectionFlag, Object> flags =
        Map.of(ConnectionFlag.ENDPOINTS, "a:1", ConnectionFlag.USER, "root");
    List<String> notes = new ArrayList<>();

    ConnectionSettings settings =
        ConnectionSettings.of(flags::get)
            .withVariablesOfSameCluster(
                Map.of("ETCDCTL_PASSWORD", "secret", flag.variable(), value),
                ConnectionFlag::option,
                notes::add);

    assertThat(settings.text(ConnectionFlag.PASSWORD)).isEqualTo(password);
    assertThat(notes)
        .hasSize(ignored.isEmpty() ? 0 : 1)
        .allMatch(note -> note.startsWith("ignoring " + ignored));
  }

  @ParameterizedTest
  @CsvSource({
    "USER, agent:shop:web, PASSWORD_FILE, shell",
    "USER, root, PASSWORD_FILE, shell",
    "USER, agent:shop:web, PASSWORD, shell",
    "PASSWORD_FILE, file, PASSWORD, ''",
    "PASSWORD, secret, AUTH_JWT_TOKEN, ''"
  })
  void aPasswordInAFlagOverridesTheVariables(
      ConnectionFlag flag, String value, ConnectionFlag variable, String left) {
    ConnectionSettings settings =
        ConnectionSettings.of(Map.of(flag, value)::get)
            .withVariables(Map.of(variable.variable(), "shell"));

    assertThat(settings.text(variable)).isEqualTo(left);
  }
}
