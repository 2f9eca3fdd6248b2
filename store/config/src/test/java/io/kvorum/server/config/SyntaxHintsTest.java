package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SyntaxHintsTest {
  private static Parsed parse(String file, String argument) {
    return new ConfigParser(FlagTable.create(), _ -> file).parse(List.of(argument), Map.of());
  }

  private static String refusal(String file, String argument) {
    return ((Parsed.Refused) parse(file, argument)).reason();
  }

  @Test
  void anInitialClusterEntryWithoutNameOrUrlIsQuoted() {
    assertThat(refusal("", "--initial-cluster=m,n"))
        .contains("URL scheme must be", "NAME=URL", "\"m\"");
    assertThat(refusal("", "--initial-cluster=a=http://h1:2380,http://h2:2380"))
        .contains("NAME=URL", "\"http://h2:2380\"");
    assertThat(refusal("", "--name=a,b")).contains("--name \"a,b\" must not contain ','");
    assertThat(refusal("", "--initial-cluster=a=ftp://h:1")).doesNotContain("NAME=URL");
  }

  @Test
  void aNoBreakSpaceIsReportedOnItsOwnLine() {
    assertThat(refusal("# a\u00a0b\nname:\u00a0m\ndata-dir: d\n", "--config-file=f"))
        .contains("line 2 has a no-break", "U+00A0");
    assertThat(refusal("name:\u202fm\n", "--config-file=f")).contains("line 1 has", "U+202F");
    Parsed indented =
        parse("client-transport-security:\n\u00a0\u00a0auto-tls: true", "--config-file=f");
    assertThat(((Parsed.Serve) indented).notices().toString()).contains("line 2 has a no-break");
    assertThat(((Parsed.Print) parse("", "--name\u00a0m")).err()).contains("U+00A0");
  }
}
