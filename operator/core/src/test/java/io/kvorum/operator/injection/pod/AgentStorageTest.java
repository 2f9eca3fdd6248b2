package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Quantity;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentStorageTest {
  private static final String LIMITED =
      "containers: [{name: web, resources: {limits: {ephemeral-storage: 10Mi}}}]";
  private static final String SAVES_BOTH =
      "kvorum.io/prefixes: a/, kvorum.io/stale-reads: 'true', kvorum.io/dns: 'true'";

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          kvorum.io/dns: 'true'                                                        | 256Mi
          kvorum.io/prefixes: a/                                                       | 256Mi
          kvorum.io/prefixes: a/, kvorum.io/stale-reads: 'true'                        | 320Mi
          kvorum.io/prefixes: a/, kvorum.io/stale-reads: 'true', kvorum.io/dns: 'true' | 376Mi
          kvorum.io/prefixes: a/, kvorum.io/agent-resources: memory=8Gi                | 2080Mi
          """)
  void theLimitHasRoomForAllFiles(String annotations, String limit) {
    InjectedPod injected = InjectedPod.of(annotations, LIMITED);

    assertThat(injected.agent().getResources().getLimits())
        .containsEntry("ephemeral-storage", new Quantity(limit));
    assertThat(injected.warnings()).isEmpty();
  }

  @ParameterizedTest(name = "{0} in {1}")
  @CsvSource({"512Mi, 292Mi, 40", "8Gi, 988Mi, 200", "512Mi, 100Mi, 1"})
  void theCopyShrinksToFitASmallerLimit(String memory, String storage, long copyMib) {
    String resources =
        "'{\"limits\": {\"memory\": \"%s\", \"ephemeral-storage\": \"%s\"}}'"
            .formatted(memory, storage);
    InjectedPod injected =
        InjectedPod.of(SAVES_BOTH + ", kvorum.io/agent-resources: " + resources, LIMITED);

    assertThat(injected.agent().getArgs()).contains("--mirror-max-bytes=" + (copyMib << 20));
    assertThat(injected.warnings())
        .singleElement()
        .asString()
        .startsWith("the local copy is limited to " + copyMib + "Mi");
  }

  @Test
  void theDataDirectoryOutlivesTheContainer() {
    InjectedPod injected = InjectedPod.of(SAVES_BOTH, LIMITED);
    String directory = injected.arguments("--data-dir=").getFirst().split("=")[1];

    String volume =
        injected.agent().getVolumeMounts().stream()
            .filter(mount -> directory.startsWith(mount.getMountPath() + "/"))
            .findFirst()
            .orElseThrow()
            .getName();
    assertThat(injected.pod().getSpec().getVolumes())
        .anyMatch(one -> one.getName().equals(volume) && one.getEmptyDir() != null);
  }
}
