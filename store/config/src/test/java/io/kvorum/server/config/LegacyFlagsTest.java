package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LegacyFlagsTest {
  private static final String ADVERTISE = "--advertise-client-urls=http://localhost:2379";

  private static Parsed parse(String file, Map<String, String> variables, String... arguments) {
    return new ConfigParser(FlagTable.create(), _ -> file).parse(List.of(arguments), variables);
  }

  /** Returns the results for a flag, a variable and a key of the file, in this order. */
  private static List<Parsed> inAllForms(String setting) {
    String[] parts = setting.split("=", 2);
    String variable = "ETCD_" + parts[0].toUpperCase(Locale.ROOT).replace('-', '_');
    return List.of(
        parse("", Map.of(), ADVERTISE, "--" + setting),
        parse("", parts[1].isEmpty() ? Map.of() : Map.of(variable, parts[1]), ADVERTISE),
        parse(parts[0] + ": " + parts[1], Map.of(), "--config-file=f"));
  }

  private static Parsed.Serve served(Parsed parsed) {
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return (Parsed.Serve) parsed;
  }

  @Test
  void everyFlagOfEtcd34And35IsRecognizedInAllForms() throws IOException {
    try (var in = getClass().getResourceAsStream("legacy-flags.txt")) {
      List<String> settings =
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> !line.startsWith("#"))
              .toList();
      assertThat(settings)
          .hasSizeGreaterThan(110)
          .allSatisfy(setting -> {
            for (Parsed parsed : inAllForms(setting)) {
              assertThat(served(parsed).notices().toString())
                  .doesNotContain("unrecognized", ConfigFile.UNKNOWN_KEY, "remove this setting");
            }
          });
    }
  }

  @Test
  void aMissingFeatureIsRefusedAsAFlagAndWarnedAboutElsewhere() {
    for (String setting :
        List.of("enable-v2=true", "proxy=on", "proxy=readonly", "experimental-enable-v2v3=/v2")) {
      List<Parsed> forms = inAllForms(setting);
      assertThat(((Parsed.Refused) forms.getFirst()).reason())
          .contains("--" + setting + " is not supported", "remove this setting");
      assertThat(served(forms.get(1)).notices().toString()).contains("remove this setting");
      assertThat(served(forms.get(2)).notices().toString()).contains("remove this setting");
    }
  }

  @Test
  void loggingFlagsCountUnlessTheirSuccessorsAreGiven() {
    assertThat(options("--debug", "--proxy", "off", "--log-output", "stderr,a.log"))
        .isEqualTo(Map.of("log-level", "debug", "log-outputs", "stderr,a.log"));
    assertThat(options("--debug", "--log-level=warn")).isEqualTo(Map.of("log-level", "warn"));
    assertThat(options("--debug=false", "--enable-v2=false")).isEmpty();
  }

  private static Map<String, String> options(String... arguments) {
    return served(parse("", Map.of(), arguments)).config().options().given();
  }
}
