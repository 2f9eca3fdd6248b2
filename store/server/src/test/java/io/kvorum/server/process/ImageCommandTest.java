package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ImageCommandTest {
  private static final String DATA = "--data-dir=/data";

  private static List<String> inImage(String variable, String... flags) {
    return ImageCommand.withDefaults(
        List.of(flags), Map.of(ImageCommand.DATA_DIR, "/data", variable, "x"), () -> false);
  }

  @Test
  void theFirstWordMayNameTheProgram() {
    assertThat(ImageCommand.programName(List.of("/usr/local/bin/etcd", "--name=a")))
        .contains("etcd");
    assertThat(ImageCommand.programName(List.of("kvorum", "get"))).contains("kvorum");
    assertThat(ImageCommand.programName(List.of("--data-dir=/var/lib/etcd"))).isEmpty();
    assertThat(ImageCommand.programName(List.of("get", "etcd"))).isEmpty();
    assertThat(ImageCommand.programName(List.of())).isEmpty();
  }

  @Test
  void theOperatorsHookForTheJvmImageDeregistersInTheNativeImageToo() {
    String main = "io.kvorum.server.agent.registration.Deregister";
    assertThat(ImageCommand.withoutJava(List.of("/opt/java/bin/java", "-Xmx16m", "-cp", "x", main)))
        .containsExactly("agent", "deregister");
    assertThat(ImageCommand.withoutJava(List.of("/opt/java/bin/java", "-version")))
        .containsExactly("/opt/java/bin/java", "-version");
    assertThat(ImageCommand.withoutJava(List.of("get", main))).containsExactly("get", main);
    assertThat(ImageCommand.withoutJava(List.of())).isEmpty();
  }

  @Test
  void onlyAnUnconfiguredMemberListensOnAllAddresses() {
    // Kubernetes sets this variable if there is a Service named etcd.
    assertThat(inImage("ETCD_SERVICE_HOST"))
        .contains(DATA, "--listen-client-urls=http://0.0.0.0:2379");
    assertThat(inImage("ETCD_NAME")).containsExactly(DATA);
    assertThat(inImage("PATH", "--name=a")).containsExactly(DATA, "--name=a");
  }

  @Test
  void aMemberThatHasADataDirectoryKeepsIt() {
    assertThat(inImage("ETCD_DATA_DIR")).isEmpty();
    assertThat(inImage("ETCD_CONFIG_FILE")).isEmpty();
    assertThat(inImage("PATH", "-data-dir", "d")).containsExactly("-data-dir", "d");
    assertThat(inImage("PATH", "--config-file=f")).containsExactly("--config-file=f");
    assertThat(
            ImageCommand.withDefaults(List.of(), Map.of(ImageCommand.DATA_DIR, "/d"), () -> true))
        .isEmpty();
    assertThat(ImageCommand.withDefaults(List.of(), Map.of(), () -> false)).isEmpty();
  }
}
