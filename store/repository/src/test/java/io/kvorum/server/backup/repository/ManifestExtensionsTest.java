package io.kvorum.server.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the manifests that a later release may write. */
class ManifestExtensionsTest {
  private static final String EXTENSIONS = "{\"z\":1.50,\"a\":{\"list\":[null,\"<é>\"]}}";

  @TempDir Path root;
  private Optional<EncryptionKey> key = Optional.empty();

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        new FolderStore(root, FailPoint.NONE), key, Settings.of(RateLimit.NONE));
  }

  private BackupManifest publishWith(String extensions) throws IOException {
    Repository repository = open();
    BackupManifest manifest = repository.publish(Backups.full(repository, "f1", 1, 1)).manifest();
    Path file = root.resolve("backups/f1.json");
    String begun =
        Files.readString(file).replaceFirst("(,\"mac\":\"\\w+\")?}$", ",\"extensions\":")
            + extensions;
    String mac =
        key.map(one -> one.manifestMac().doFinal((begun + "}").getBytes(UTF_8)))
            .map(sum -> ",\"mac\":\"" + HexFormat.of().formatHex(sum) + "\"")
            .orElse("");
    Files.writeString(file, begun + mac + "}");
    return manifest;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void extensionsAreIgnored(boolean encrypted) throws IOException {
    key = Optional.of(Backups.key(1)).filter(_ -> encrypted);

    BackupManifest written = publishWith(EXTENSIONS);

    assertThat(open().backup("f1").manifest()).isEqualTo(written);
  }

  @Test
  void theMacCoversThem() throws IOException {
    key = Optional.of(Backups.key(1));
    publishWith(EXTENSIONS);
    Path file = root.resolve("backups/f1.json");

    Files.writeString(file, Files.readString(file).replace("1.50", "1.51"));

    assertThatThrownBy(() -> open().backup("f1")).hasMessageContaining("altered");
  }

  @Test
  void theyMustBeAnObject() throws IOException {
    publishWith("[]");

    assertThatThrownBy(() -> open().backup("f1"))
        .hasMessageContaining("field extensions: must be an object");
  }
}
