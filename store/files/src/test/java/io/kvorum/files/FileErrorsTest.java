package io.kvorum.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileErrorsTest {
  @TempDir Path temp;

  @ParameterizedTest
  @CsvSource({
    "Input/output error,true,false",
    "Structure needs cleaning,true,false",
    "Too many open files,false,false",
    "Cannot allocate memory,false,false",
    "Permission denied,false,false",
    "Stale file handle,false,false",
    "No space left on device,false,true",
    "Disk quota exceeded,false,true"
  })
  void eachFormOfAnErrorIsClassifiedAlike(String text, boolean damage, boolean full) {
    for (Throwable failure :
        List.of(
            new IOException(text),
            new FileSystemException("file", null, text),
            new FileNotFoundException("file (" + text + ")"),
            new UncheckedIOException(new IOException(text)))) {
      assertThat(FileErrors.isDamage(failure)).isEqualTo(damage);
      assertThat(FileErrors.isDiskFull(failure)).isEqualTo(full);
    }
  }

  @Test
  void theNameOfAFileProvesNothing() {
    assertThat(FileErrors.isDamage(new AccessDeniedException(FaultyFileSystem.EIO))).isFalse();
  }

  /** Prints the text of a real ENOSPC, and how it is classified. */
  static final class FullDevice {
    public static void main(String[] arguments) {
      try {
        Files.write(Path.of("/dev/full"), new byte[1]);
      } catch (IOException full) {
        System.out.print(full.getMessage() + ": " + FileErrors.isDiskFull(full));
      }
    }
  }

  /** The test brings its own locale and translation, because few machines have any installed. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void aTranslatedErrorIsRecognized() throws Exception {
    String german = "Auf dem Gerät ist kein Platz";
    Files.createSymbolicLink(
        temp.resolve("de_DE.UTF-8"),
        Path.of(
            "/usr/lib/locale",
            Files.exists(Path.of("/usr/lib/locale/C.utf8")) ? "C.utf8" : "C.UTF-8"));
    Files.write(
        Files.createDirectory(temp.resolve("LC_MESSAGES")).resolve("libc.mo"),
        catalog(FaultyFileSystem.ENOSPC, german));
    ProcessBuilder child =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            FullDevice.class.getName());
    child
        .environment()
        .putAll(
            Map.of(
                "LOCPATH",
                temp.toString(),
                "LC_ALL",
                "de_DE.UTF-8",
                "LANGUAGE",
                Path.of("/usr/share/locale").relativize(temp).toString()));
    Process process = child.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo(german + ": true");
    assertThat(process.waitFor()).isZero();
  }

  /** Encodes one message in gettext's format: a header, two tables of one row, and the texts. */
  private static byte[] catalog(String original, String translation) {
    byte[] from = original.getBytes(UTF_8);
    byte[] to = translation.getBytes(UTF_8);
    ByteBuffer file = ByteBuffer.allocate(46 + from.length + to.length);
    IntStream.of(0x950412de, 0, 1, 28, 36, 0, 0, from.length, 44, to.length, 45 + from.length)
        .forEach(file::putInt);
    return file.put(from).put((byte) 0).put(to).array();
  }
}
