package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.KvorumClusterSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The printed commands, as a shell reads them. */
class EtcdctlAccessTest {
  @TempDir Path temp;

  private KvorumClusterSpec spec() throws Exception {
    Path launcher = Files.createFile(temp.resolve("launcher"));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    Path file =
        Files.writeString(
            temp.resolve("cluster.yaml"),
            "spec: {version: 1.0.0, storage: {size: 1Gi}, auth: {enabled: true}, tls: {client:"
                + " {clientAuth: Required}}}");
    return ClusterFile.read(file, null, new Builds(Map.of("1.0.0", launcher))).getSpec();
  }

  @Test
  void paths_stay_whole_and_the_password_is_no_argument() throws Exception {
    Path data = Files.createDirectory(temp.resolve("My $HOME's data"));
    Files.writeString(data.resolve("root-password"), "s3cret\n");
    EtcdctlAccess access = EtcdctlAccess.of(data, spec());
    Process shell =
        new ProcessBuilder(
                "bash",
                "-c",
                access.login() + "\nprintf '%s\\n' \"$ETCDCTL_USER\"" + access.flags())
            .redirectErrorStream(true)
            .start();
    String told = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(told.lines())
        .containsExactly(
            "root:s3cret",
            "--cacert=" + data + "/tls/ca.crt",
            "--cert=" + data + "/tls/operator/tls.crt",
            "--key=" + data + "/tls/operator/tls.key");
    assertThat(MemberTable.firstSteps("kvorum", java.util.List.of(), access))
        .contains("\n  " + access.login() + "\n  kvorum put hello world" + access.flags() + "\n");
  }
}
