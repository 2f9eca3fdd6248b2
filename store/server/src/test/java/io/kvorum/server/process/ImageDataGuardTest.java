package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImageDataGuardTest {
  @TempDir Path root;
  @TempDir Path own;
  private final Map<String, String> environment =
      new HashMap<>(Map.of(ImageCommand.DATA_DIR, "set"));

  private String refusal(Path dataDir, boolean imageDefault) {
    return new ImageDataGuard(root, environment).refusal("a", dataDir, imageDefault).orElse("");
  }

  private String etcdData(String directory) throws IOException {
    Files.createDirectories(root.resolve(directory).resolve("member/snap"));
    return root.resolve(directory) + " holds";
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"var/lib/etcd/a.etcd", "var/lib/etcd", "a.etcd", "bitnami/etcd/data", "etcd-data"})
  void noDefaultStartsEmptyBesideEtcdsData(String directory) throws IOException {
    Files.createDirectories(root.resolve(directory));
    assertThat(refusal(own, true)).as("an empty volume").isEmpty();
    String found = etcdData(directory);
    assertThat(refusal(own, true)).contains(found);
    assertThat(refusal(Path.of("a.etcd"), false)).as("a file without data-dir").contains(found);
    assertThat(refusal(own, false)).as("an absolute path of the user").isEmpty();
  }

  @Test
  void aRelativeDirectoryIsSoughtInEtcdsWorkingDirectory() throws IOException {
    String found = etcdData("var/lib/etcd/relative");
    assertThat(refusal(Path.of("relative"), false)).contains(found);
  }

  @Test
  void whatBitnamisScriptsWouldUseCounts() throws IOException {
    Files.createFile(
        Files.createDirectories(root.resolve("opt/bitnami/etcd/conf")).resolve("etcd.yaml"));
    assertThat(refusal(own, true)).contains("--config-file");
    String found = etcdData("bitnami/etcd/data");
    environment.put("ETCD_DATA_DIR", own.toString());
    assertThat(refusal(own, false)).contains(found);
  }

  @Test
  void aPlaceThatCannotBeReadIsNotTakenForEmpty() throws IOException {
    Files.createSymbolicLink(root.resolve("etcd-data"), root.resolve("etcd-data"));
    assertThat(refusal(own, true)).contains("cannot check");
  }

  @Test
  void aMemberWithDataOrOutsideTheImageStarts() throws IOException {
    etcdData("etcd-data");
    Files.createFile(Files.createDirectory(own.resolve("member")).resolve("genesis"));
    assertThat(refusal(own, true)).isEmpty();
    environment.clear();
    assertThat(refusal(Path.of("a.etcd"), false)).isEmpty();
  }
}
