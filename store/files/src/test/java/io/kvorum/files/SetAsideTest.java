package io.kvorum.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SetAsideTest {
  @TempDir Path temp;
  private Instant now = Instant.parse("2030-01-02T03:04:05Z");

  private SetAside aside() {
    return new SetAside(temp, () -> now);
  }

  private Path file(String content) throws IOException {
    return Files.writeString(temp.resolve("file"), content);
  }

  private Path failing(String failingCall, String error) {
    return new FaultyFileSystem(
            (call, _) -> {
              if (call.equals(failingCall)) {
                throw new IOException(error);
              }
            })
        .wrap(temp);
  }

  private List<String> kept() throws IOException {
    List<String> contents = new ArrayList<>();
    for (SetAside.Batch batch : aside().list()) {
      for (Path file : batch.files()) {
        contents.add(Files.readString(file));
      }
    }
    return contents;
  }

  @Test
  void filesOfOneNameAndOneMomentAreAllKeptUnderThatName() throws IOException {
    aside().move(file("one"));
    aside().move(temp.resolve("file"));
    aside().move(file("two"));
    aside().copy(file("three"), 0);
    assertThat(kept()).containsExactly("one", "two", "three");
    assertThat(temp.resolve("set-aside/20300102T030405Z/file")).hasContent("one");
    assertThat(temp.resolve("file")).hasContent("three");
  }

  @Test
  void filesExpireAfterSevenDays() throws IOException {
    aside().move(file("old"));
    now = now.plus(Duration.ofDays(6));
    aside().move(file("new"));
    assertThat(aside().trim(0, WriteGuard.NONE)).isFalse();
    now = now.plus(Duration.ofDays(1));
    assertThat(aside().trim(0, WriteGuard.NONE)).isTrue();
    assertThat(kept()).containsExactly("new");
    assertThat(aside().list()).hasSize(1);
  }

  @Test
  void neededSpaceIsGivenBackExceptForARenamedBatch() throws IOException {
    aside().move(file("wanted"));
    Path renamed =
        Files.move(aside().list().getFirst().directory(), temp.resolve("set-aside/keep"));
    aside().move(file("other"));
    aside().trim(Long.MAX_VALUE, WriteGuard.NONE);
    aside().copy(file("too large"), Long.MAX_VALUE);
    assertThat(kept()).isEmpty();
    assertThat(renamed.resolve("file")).hasContent("wanted");
  }

  @Test
  void nothingIsDeletedInAReplacedDirectory() throws IOException {
    aside().move(file("one"));
    WriteGuard replaced =
        () -> {
          throw new WriteGuard.ReplacedException("replaced");
        };
    assertThatThrownBy(() -> aside().trim(Long.MAX_VALUE, replaced)).hasMessage("replaced");
    assertThat(kept()).containsExactly("one");
  }

  @Test
  void onlyAFullDiskMakesAMoveDelete() throws IOException {
    Path file = file("one");
    assertThatThrownBy(
            () -> new SetAside(failing("mkdir", FaultyFileSystem.EIO), () -> now).move(file))
        .hasMessage(FaultyFileSystem.EIO);
    assertThat(file).exists();
    new SetAside(failing("mkdir", FaultyFileSystem.ENOSPC), () -> now).move(file);
    assertThat(file).doesNotExist();
  }

  @Test
  void aBlockThatTheMediumCannotReadIsCopiedAsZeros() throws IOException {
    file("one");
    Path parent = failing("read", FaultyFileSystem.EIO);
    new SetAside(parent, () -> now).copy(parent.resolve("file"), 0);
    assertThat(kept()).containsExactly("\0\0\0");
  }
}
