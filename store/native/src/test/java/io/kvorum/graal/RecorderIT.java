package io.kvorum.graal;

import static java.lang.foreign.ValueLayout.JAVA_DOUBLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecorderIT {
  /** Makes one reflective access of each kind, and one to something that does not exist. */
  static final class Curious {
    int count;

    @SuppressWarnings("restricted")
    public static void main(String[] args) throws Exception {
      Class.forName("java.util.BitSet").getConstructor(int.class).newInstance(1);
      MethodHandles.lookup().findVarHandle(Curious.class, "count", int.class);
      Proxy.newProxyInstance(null, new Class<?>[] {Readable.class}, (self, method, with) -> 0);
      Curious.class.getResourceAsStream("/proven.args").close();
      System.out.println(Curious.class.getResource("/absent"));
      System.loadLibrary("prefs");
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.ofVoid(JAVA_DOUBLE), Linker.Option.captureCallState("errno"));
    }
  }

  @Test
  void eachKindOfAccessThatTheMetadataLacksIsReported(@TempDir Path directory) throws Exception {
    Process process =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-agentlib:instrument=target/kvorum-native-recorder.jar=" + directory,
                "-cp",
                "target/kvorum-native-recorder.jar:target/test-classes",
                Curious.class.getName())
            .start();
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(process.exitValue()).as(process.errorReader().readAllAsString()).isZero();

    assertThat(
            RequiredMetadata.unmet(
                RequiredMetadata.recorded(directory),
                Metadata.parse(Files.readString(MetadataTool.FILE))))
        .containsOnlyKeys(
            "type java.util.BitSet",
            "method java.util.BitSet <init> int",
            "field io.kvorum.graal.RecorderIT$Curious count",
            "proxy java.lang.Readable",
            "resource proven.args",
            "library prefs",
            "downcall void jdouble captureCallState=true");
  }
}
