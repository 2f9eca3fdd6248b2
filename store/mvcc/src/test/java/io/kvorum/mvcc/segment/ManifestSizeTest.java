package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManifestSizeTest {
  /** A quarter of what the child's heap of 64 MiB can hold, in whole MiB. */
  private static final int BYTES_MAX = 15 << 20;

  private static final int BYTES_BESIDE_STATE = ManifestFile.EMPTY.encode().length;

  @Test
  void aManifestMayTakeAQuarterOfTheHeap(@TempDir Path directory) throws Exception {
    for (int more = -1; more <= 1; more++) {
      byte[] state = new byte[BYTES_MAX + more - BYTES_BESIDE_STATE];
      var manifest = new ManifestFile(new RevisionLog.Manifest(1, 1, 1, -1, state), List.of());
      Files.write(directory.resolve("manifest" + more), manifest.encode());
    }
    List<String> flags = List.of("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    try (ChildJvm child = new ChildJvm(flags, Child.class, directory.toString())) {
      child.await("checked");
      assertThat(child.awaitExit()).isZero();
    }
  }

  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws IOException {
      Path directory = Path.of(arguments[0]);
      for (int more = -1; more <= 0; more++) {
        assertThat(
                ManifestFile.read(directory.resolve("manifest" + more))
                    .facts()
                    .machineState()
                    .length)
            .isEqualTo(BYTES_MAX + more - BYTES_BESIDE_STATE);
      }
      assertThatThrownBy(() -> ManifestFile.read(directory.resolve("manifest1")))
          .isNotInstanceOf(StoreCorruptException.class)
          .hasMessageContainingAll(
              "larger than the limit of " + (BYTES_MAX >> 20) + " MiB", "more memory");
      System.out.println("checked");
    }
  }
}
